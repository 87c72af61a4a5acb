// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.access.AccessException.Reason;
import io.rhizome.node.policy.time.ExpiryClock;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates and authorizes clients against this node's copy of the policy. A {@link
 * PortAuthenticator} identifies the caller from the headers, and {@link #admit} applies limits
 * before inference. Requests and invalid keys are counted per node, so a tenant that uses two entry
 * nodes gets twice its limits.
 *
 * <p>Thread-safe and non-blocking.
 */
public final class Access implements AutoCloseable {
  private static final long AGE_SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Supplier<PolicyStatus> policyStatus;
  private final String region;
  private final LongSupplier nanoTime;
  private final LongSupplier wallMillis;
  private final KeyCheck keyCheck;
  private final AuthFailureLimiter authFailures = new AuthFailureLimiter();
  private final Map<String, TenantUsage> uses = new ConcurrentHashMap<>();
  private volatile AccessIndex index = AccessIndex.EMPTY;
  private volatile BooleanSupplier policyAwaited = () -> false;
  private volatile Predicate<ResourceKey> deleted = key -> false;
  private volatile @Nullable String refusal;
  private volatile LongSupplier ageByBundle = () -> Long.MAX_VALUE;
  private volatile AgeSample age = new AgeSample(0, 0, Long.MIN_VALUE);
  private Runnable stop = () -> {};

  private record AgeSample(long ageNanos, long expectedNanos, long atNanos) {}

  /** The permit of an admitted request. */
  @FunctionalInterface
  public interface Permit {
    /** Releases the permit. Call exactly once, when the request ends. */
    void end();
  }

  private Access(
      Supplier<PolicyStatus> policyStatus,
      String region,
      LongSupplier nanoTime,
      LongSupplier wallMillis,
      KeyCheck keyCheck) {
    this.policyStatus = policyStatus;
    this.region = region;
    this.nanoTime = nanoTime;
    this.wallMillis = wallMillis;
    this.keyCheck = keyCheck;
  }

  /**
   * Starts watching a policy store.
   *
   * @param region this node's admitted region, the origin of requests whose key has none; may be
   *     empty
   * @param nanoTime the monotonic clock
   * @param wallMillis the wall clock, used only for key expiry
   */
  public static Access watching(
      PolicyStore store, String region, LongSupplier nanoTime, LongSupplier wallMillis) {
    return watching(store, region, nanoTime, wallMillis, new KeyCheck(ApiKey::sha256));
  }

  static Access watching(
      PolicyStore store,
      String region,
      LongSupplier nanoTime,
      LongSupplier wallMillis,
      KeyCheck keyCheck) {
    Access access = new Access(store::status, region, nanoTime, wallMillis, keyCheck);
    access.stop = store.watch(0, access.new IndexUpdater(store));
    return access;
  }

  /**
   * Tells all callers to retry until the policy arrives, because it decides who may call.
   *
   * @param awaited true while the mesh has a policy that this node has not received whole
   */
  public void closeWhile(BooleanSupplier awaited) {
    policyAwaited = awaited;
  }

  /** Also refuses the keys that policy still has, but whose signed deletion this node has seen. */
  public void refuseDeleted(Predicate<ResourceKey> keys) {
    deleted = keys;
  }

  /** Refuses all further inference and jobs, because this node's copy of the keys stays old. */
  public void refuseInference(String reason) {
    refusal = reason;
  }

  void requireInference() throws AccessException {
    String reason = refusal;
    if (reason != null) {
      throw new AccessException(Reason.STALE_POLICY, reason + "; use another node");
    }
  }

  /** True while this node lacks a complete policy, and so cannot tell what is allowed. */
  public boolean isPolicyAwaited() {
    return policyAwaited.getAsBoolean();
  }

  private void requirePolicy() throws AccessException {
    if (isPolicyAwaited()) {
      throw new AccessException(
          Reason.STALE_POLICY,
          "this node does not have the mesh's policy yet, or only a part; try again in a moment");
    }
  }

  /** Moves the index straight to the newest version, so that no request meets one in between. */
  private final class IndexUpdater implements PolicyWatcher {
    private final PolicyStore store;
    private long version;

    IndexUpdater(PolicyStore store) {
      this.store = store;
    }

    @Override
    public void onRecord(PolicyRecord record) {
      if (record.version() <= version) {
        return;
      }
      PolicySnapshot newest = store.snapshot();
      // The records before a node's first snapshot are not verified.
      if (newest.version() > record.version() || version == 0) {
        onSnapshot(newest);
      } else {
        updateIndex(index.with(record), record.version());
      }
    }

    @Override
    public void onSnapshot(PolicySnapshot now) {
      updateIndex(AccessIndex.of(now), now.version());
    }

    private void updateIndex(AccessIndex next, long nextVersion) {
      version = nextVersion;
      index = next;
      uses.keySet().retainAll(next.tenants().keySet());
    }
  }

  /** Returns whether policy lets in clients without keys even on ports off loopback. */
  public boolean isOpen() {
    return !index.keysRequired(true);
  }

  /** Returns whether policy lets in callers on loopback without keys. */
  boolean isOpenOnLoopback() {
    return !index.keysRequired(false);
  }

  /** Returns the keys that pairing codes have given to computers. */
  public List<ApiKey> pairedKeys() {
    return index.keys().values().stream()
        .filter(key -> key.isPaired() && !deleted.test(key.key()))
        .sorted(Comparator.comparing(ApiKey::id))
        .toList();
  }

  /**
   * Authenticates a caller.
   *
   * @param keysByDefault true if the port requires keys unless policy opens it, as ports off
   *     loopback do
   * @param from the client's address
   * @param shown the presented API key, if any; an invalid key is rejected even on an open port
   * @param certificate SHA-256 of the client certificate's public key, if any; used only without an
   *     API key
   */
  Caller identify(
      boolean keysByDefault, InetAddress from, @Nullable String shown, @Nullable Bytes certificate)
      throws AccessException {
    requirePolicy();
    AccessIndex policy = index;
    ApiKey key;
    if (shown != null) {
      key = ofSecret(policy, from, shown);
    } else if (certificate != null) {
      key = ofCertificate(policy, certificate);
    } else {
      return anonymous(policy, keysByDefault);
    }
    requireCurrent(policy, key);
    if (policy.tenant(key.tenant()).isEmpty()) {
      throw new AccessException(
          Reason.NOT_ALLOWED,
          "API key %s belongs to tenant '%s', which policy does not have; an operator declares it with: `rhizome apply`"
              .formatted(key.id(), key.tenant()));
    }
    return new Caller(
        key.tenant(), key.origin().isEmpty() ? region : key.origin(), key.role(), key);
  }

  /** An operator has every permission, and its requests have no tenant. */
  Caller identifyOperator(Permission permission) throws AccessException {
    if (permission == Permission.INFER) {
      requirePolicy();
      requireInference();
    }
    return Caller.anonymous(region);
  }

  private Caller anonymous(AccessIndex policy, boolean keysByDefault) throws AccessException {
    if (policy.keysRequired(keysByDefault)) {
      throw new AccessException(
          Reason.NO_KEY,
          "this call needs an API key: send 'authorization: Bearer rzk1...'; an operator makes one"
              + " with: `rhizome key create`");
    }
    return Caller.anonymous(region);
  }

  private ApiKey ofCertificate(AccessIndex policy, Bytes certificate) throws AccessException {
    ApiKey key = policy.certificates().get(certificate);
    if (key == null || deleted.test(key.key())) {
      throw new AccessException(
          Reason.NO_KEY,
          "no API key is registered for this client certificate; an operator makes one with: `rhizome key create NAME --tenant T --certificate FILE`");
    }
    return key;
  }

  private ApiKey ofSecret(AccessIndex policy, InetAddress from, String shown)
      throws AccessException {
    Optional<KeyText> text = KeyText.parse(shown);
    Optional<ApiKey> known = text.flatMap(key -> keyCheck.find(policy.keys(), key));
    if (known.isPresent() && !deleted.test(known.get().key())) {
      return known.get();
    }
    // Throttle only invalid keys: valid keys may come through the same proxy.
    long now = nanoTime.getAsLong();
    if (authFailures.exhausted(from, now)) {
      throw new AccessException(
          Reason.TOO_MANY,
          "this API key is not valid, and too many invalid keys came from this address; wait a few"
              + " seconds");
    }
    authFailures.add(from, now);
    throw new AccessException(
        Reason.NO_KEY,
        text.isEmpty()
            ? "malformed API key: expected the form rzk1.ID.SECRET"
            : "this API key is not valid; it may have been deleted or belong to another mesh");
  }

  private void requireCurrent(AccessIndex policy, ApiKey key) throws AccessException {
    long now = ExpiryClock.nowMillis(wallMillis.getAsLong(), policy.stampMillis());
    if (now >= key.expiresMillis()) {
      throw new AccessException(
          Reason.NO_KEY,
          "API key %s expired at %s; an operator makes another with: `rhizome key create`"
              .formatted(key.id(), Instant.ofEpochMilli(key.expiresMillis())));
    }
  }

  /** Admits a request, or throws if the caller's tenant has reached a limit. */
  public Permit admit(Caller caller) throws AccessException {
    if (caller.tenant().isEmpty()) {
      return () -> {};
    }
    TenantRules rules = rules(index, caller.tenant());
    TenantUsage use = use(caller.tenant());
    use.begin(rules, nanoTime.getAsLong());
    return use::end;
  }

  /** Refuses a request for a language model if the tenant has no tokens left. */
  public void requireTokens(String tenant) throws AccessException {
    if (!tenant.isEmpty()) {
      use(tenant).requireTokens(rules(index, tenant), nanoTime.getAsLong());
    }
  }

  /** Counts the tokens of a request and its answer against the limit of the tenant. */
  public void countTokens(String tenant, long count) {
    index
        .tenant(tenant)
        .ifPresent(rules -> use(tenant).countTokens(rules, count, nanoTime.getAsLong()));
  }

  private TenantUsage use(String tenant) {
    return uses.computeIfAbsent(tenant, TenantUsage::new);
  }

  /** Returns the caller's limit on unfinished jobs per site. */
  public int maxJobs(Caller caller) {
    return index.tenant(caller.tenant()).map(TenantRules::jobs).orElse(Integer.MAX_VALUE);
  }

  /** The highest priority that the caller's jobs may have. */
  public int maxJobPriority(Caller caller) {
    return index.tenant(caller.tenant()).map(TenantRules::jobPriority).orElse(Integer.MAX_VALUE);
  }

  /**
   * Checks that the policy is fresh enough for a model and allows the tenant to use it. Every node
   * on a request's path runs this check.
   *
   * @param tenant empty for an anonymous caller
   * @param names the model's names in policy, the requested name first
   */
  public void requireModel(String tenant, List<String> names) throws AccessException {
    requirePolicy();
    AccessIndex policy = index;
    long maxAgeNanos = policy.maxAgeNanos(names);
    if (maxAgeNanos != Long.MAX_VALUE) {
      PolicyAge.require(ageNanos(), maxAgeNanos, names.get(0));
    }
    requireListed(policy, tenant, names);
  }

  /** Checks that a caller may know of a model. A viewer may know of all. */
  public void requireVisible(Caller caller, List<String> names) throws AccessException {
    if (caller.role() != Role.VIEWER) {
      requireListed(index, caller.tenant(), names);
    }
  }

  private static void requireListed(AccessIndex policy, String tenant, List<String> names)
      throws AccessException {
    if (tenant.isEmpty()) {
      return;
    }
    TenantRules rules = rules(policy, tenant);
    for (String name : names) {
      if (rules.mayUse(name)) {
        return;
      }
    }
    throw new AccessException(
        Reason.NOT_ALLOWED,
        "tenant '%s' may not use model '%s'".formatted(tenant, String.join("', that is '", names)));
  }

  private static TenantRules rules(AccessIndex policy, String tenant) throws AccessException {
    return policy
        .tenant(tenant)
        .orElseThrow(() ->
            new AccessException(
                Reason.STALE_POLICY,
                "policy at this node does not have tenant '%s'".formatted(tenant)));
  }

  /** Returns the policy age for clients: seconds or {@code unknown}; empty if fresh. */
  public Optional<String> policyAge() {
    long ageNanos = ageNanos();
    return PolicyAge.headerValue(ageNanos, age.expectedNanos());
  }

  /** The lowest limit that policy sets on its own age; {@link Long#MAX_VALUE} for none. */
  public long strictestMaxAgeNanos() {
    return index.strictestMaxAgeNanos();
  }

  /** Sets a second source of the age of policy, in nanoseconds. The lower age counts. */
  public void setAgeByBundle(LongSupplier ageNanos) {
    ageByBundle = ageNanos;
  }

  private long ageNanos() {
    long now = nanoTime.getAsLong();
    AgeSample known = age;
    if (known.atNanos() == Long.MIN_VALUE || now - known.atNanos() >= AGE_SAMPLE_NANOS) {
      PolicyStatus status = policyStatus.get();
      known =
          new AgeSample(
              Math.min(status.ageNanos(), ageByBundle.getAsLong()), status.expectedAgeNanos(), now);
      age = known;
    }
    return known.ageNanos() == Long.MAX_VALUE
        ? Long.MAX_VALUE
        : known.ageNanos() + Math.max(0, now - known.atNanos());
  }

  /** Stops watching the policy. */
  @Override
  public void close() {
    stop.run();
  }
}
