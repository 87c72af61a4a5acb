// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.access;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.access.AccessException.Reason;
import io.rhizome.node.policy.ExpiryClock;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Who may ask this node for what, by policy as this node has it. A {@link PortAuthenticator} asks
 * who calls at a call's head, and {@link #admit} is asked before a prediction runs. Counts of
 * requests and of wrong keys are this node's alone: a tenant that enters the mesh by two nodes has
 * its limits twice.
 *
 * <p>Any thread; nothing blocks.
 */
public final class Access implements AutoCloseable {
  private static final long AGE_SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final LongSupplier policyAgeNanos;
  private final String region;
  private final LongSupplier nanoTime;
  private final LongSupplier wallMillis;
  private final KeyCheck keyCheck;
  private final AuthFailureLimiter wrongKeys = new AuthFailureLimiter();
  private final Map<String, TenantUsage> uses = new ConcurrentHashMap<>();
  private volatile AccessIndex index = AccessIndex.EMPTY;
  private volatile BooleanSupplier policyAwaited = () -> false;
  private volatile AgeSample age = new AgeSample(0, Long.MIN_VALUE);
  private Runnable stop = () -> {};

  private record AgeSample(long ageNanos, long atNanos) {}

  /** A request that was let in; tells when it ended, once. */
  @FunctionalInterface
  public interface Permit {
    /** It ended. */
    void end();
  }

  private Access(
      LongSupplier policyAgeNanos,
      String region,
      LongSupplier nanoTime,
      LongSupplier wallMillis,
      KeyCheck keyCheck) {
    this.policyAgeNanos = policyAgeNanos;
    this.region = region;
    this.nanoTime = nanoTime;
    this.wallMillis = wallMillis;
    this.keyCheck = keyCheck;
  }

  /**
   * By that policy, from now on.
   *
   * @param region where requests come from whose key does not say: this node's admitted region;
   *     empty for none
   * @param nanoTime such as {@link System#nanoTime}
   * @param wallMillis such as {@link System#currentTimeMillis}; only keys that expire look at it
   */
  public static Access over(
      PolicyStore store, String region, LongSupplier nanoTime, LongSupplier wallMillis) {
    return over(store, region, nanoTime, wallMillis, new KeyCheck(ApiKey::sha256));
  }

  static Access over(
      PolicyStore store,
      String region,
      LongSupplier nanoTime,
      LongSupplier wallMillis,
      KeyCheck keyCheck) {
    Access access =
        new Access(() -> store.status().ageNanos(), region, nanoTime, wallMillis, keyCheck);
    access.stop = store.watch(0, access.new Follower());
    return access;
  }

  /**
   * Serves nobody without a key while policy is awaited, as it may demand one.
   *
   * @param awaited whether the mesh has policy that has never been here
   */
  public Access closedWhile(BooleanSupplier awaited) {
    policyAwaited = awaited;
    return this;
  }

  private final class Follower implements PolicyWatcher {
    @Override
    public void onRecord(PolicyRecord record) {
      take(index.with(record));
    }

    @Override
    public void onSnapshot(PolicySnapshot now) {
      take(AccessIndex.of(now));
    }

    private void take(AccessIndex next) {
      index = next;
      uses.keySet().retainAll(next.tenants().keySet());
    }
  }

  /**
   * Says who calls.
   *
   * @param keysByDefault whether the door is one where clients need keys unless policy opens it:
   *     one that is not on loopback
   * @param from the client's address
   * @param shown the key as it came, if one came; a wrong one is refused wherever it is shown
   * @param certificate SHA-256 of the public key of the client's certificate, if it has one; it
   *     counts where no key is shown
   */
  Caller identify(
      boolean keysByDefault, InetAddress from, @Nullable String shown, @Nullable Bytes certificate)
      throws AccessException {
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
          "API key %s is of tenant '%s', which policy does not have; an operator declares it with: rhizome apply"
              .formatted(key.id(), key.tenant()));
    }
    return new Caller(key.tenant(), key.origin().isEmpty() ? region : key.origin(), key.role());
  }

  private Caller anonymous(AccessIndex policy, boolean keysByDefault) throws AccessException {
    if (policy.keysRequired(keysByDefault)) {
      throw new AccessException(
          Reason.NO_KEY,
          "this call needs an API key: send 'authorization: Bearer rzk1...'; an operator makes one"
              + " with: rhizome key create");
    }
    if (policyAwaited.getAsBoolean()) {
      throw new AccessException(
          Reason.STALE_POLICY,
          "this node has just joined and does not have the mesh's policy yet; try again in a moment");
    }
    return Caller.anonymous(region);
  }

  private static ApiKey ofCertificate(AccessIndex policy, Bytes certificate)
      throws AccessException {
    ApiKey key = policy.certificates().get(certificate);
    if (key == null) {
      throw new AccessException(
          Reason.NO_KEY,
          "no API key is of this client certificate; an operator makes one with: rhizome key create NAME --tenant T --certificate FILE");
    }
    return key;
  }

  private ApiKey ofSecret(AccessIndex policy, InetAddress from, String shown)
      throws AccessException {
    Optional<KeyText> text = KeyText.parse(shown);
    Optional<ApiKey> known = text.flatMap(key -> keyCheck.find(policy.keys(), key));
    if (known.isPresent()) {
      return known.get();
    }
    // Only wrong keys are held back: right ones may come from the same proxy.
    long now = nanoTime.getAsLong();
    if (wrongKeys.exhausted(from, now)) {
      throw new AccessException(
          Reason.TOO_MANY,
          "this API key opens nothing here, and too many such came from this address; wait a few"
              + " seconds");
    }
    wrongKeys.add(from, now);
    throw new AccessException(
        Reason.NO_KEY,
        text.isEmpty()
            ? "an API key has the form rzk1.ID.SECRET; this one has another"
            : "this API key opens nothing here; was it deleted, or is it another mesh's?");
  }

  private void requireCurrent(AccessIndex policy, ApiKey key) throws AccessException {
    long now = ExpiryClock.nowMillis(wallMillis.getAsLong(), policy.stampMillis());
    if (now >= key.expiresMillis()) {
      throw new AccessException(
          Reason.NO_KEY,
          "API key %s expired at %s; an operator makes another with: rhizome key create"
              .formatted(key.id(), Instant.ofEpochMilli(key.expiresMillis())));
    }
  }

  /**
   * Counts a client's request, unless the caller's tenant is at one of its limits.
   *
   * @return to be told when it ended
   */
  public Permit admit(Caller caller) throws AccessException {
    if (caller.tenant().isEmpty()) {
      return () -> {};
    }
    TenantRules rules = rules(index, caller.tenant());
    TenantUsage use = use(caller.tenant());
    use.begin(rules, nanoTime.getAsLong());
    return use::end;
  }

  /** Refuses a request for a language model if the caller's tenant has no tokens left. */
  public void requireTokens(Caller caller) throws AccessException {
    if (!caller.tenant().isEmpty()) {
      use(caller.tenant()).requireTokens(rules(index, caller.tenant()), nanoTime.getAsLong());
    }
  }

  /** Counts the tokens of a request and its answer against the limit of the caller's tenant. */
  public void countTokens(Caller caller, long count) {
    index
        .tenant(caller.tenant())
        .ifPresent(rules -> use(caller.tenant()).countTokens(rules, count, nanoTime.getAsLong()));
  }

  private TenantUsage use(String tenant) {
    return uses.computeIfAbsent(tenant, TenantUsage::new);
  }

  /** How many of the caller's jobs may be on their way at a site. */
  public int maxJobs(Caller caller) {
    return index.tenant(caller.tenant()).map(TenantRules::jobs).orElse(Integer.MAX_VALUE);
  }

  /** The highest priority that the caller's jobs may have. */
  public int maxJobPriority(Caller caller) {
    return index.tenant(caller.tenant()).map(TenantRules::jobPriority).orElse(Integer.MAX_VALUE);
  }

  /**
   * Lets a tenant's request for a model pass, if policy is young enough for that model and lets the
   * tenant use it. Every node that a request reaches asks this.
   *
   * @param tenant empty for nobody's
   * @param names those by which policy may mean the model: the one that was asked for comes first
   */
  public void requireModel(String tenant, List<String> names) throws AccessException {
    AccessIndex policy = index;
    long most = policy.maxAgeNanos(names);
    if (most != Long.MAX_VALUE) {
      PolicyAge.require(ageNanos(), most, names.get(0));
    }
    if (tenant.isEmpty()) {
      return;
    }
    TenantRules rules = rules(policy, tenant);
    if (names.stream().noneMatch(rules::mayUse)) {
      throw new AccessException(
          Reason.NOT_ALLOWED,
          "tenant '%s' may not use model '%s'"
              .formatted(tenant, String.join("', that is '", names)));
    }
  }

  private static TenantRules rules(AccessIndex policy, String tenant) throws AccessException {
    return policy
        .tenant(tenant)
        .orElseThrow(
            () ->
                new AccessException(
                    Reason.STALE_POLICY,
                    "policy at this node does not have tenant '%s'".formatted(tenant)));
  }

  /**
   * What clients are told of policy's age: seconds, or {@code unknown}; empty while it is young.
   */
  public Optional<String> policyAge() {
    return PolicyAge.told(ageNanos());
  }

  private long ageNanos() {
    long now = nanoTime.getAsLong();
    AgeSample known = age;
    if (known.atNanos() == Long.MIN_VALUE || now - known.atNanos() >= AGE_SAMPLE_NANOS) {
      known = new AgeSample(policyAgeNanos.getAsLong(), now);
      age = known;
    }
    return known.ageNanos() == Long.MAX_VALUE
        ? Long.MAX_VALUE
        : known.ageNanos() + Math.max(0, now - known.atNanos());
  }

  /** Follows policy no longer. */
  @Override
  public void close() {
    stop.run();
  }
}
