// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.access.AccessException.Reason;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Keys, roles and tenants' limits, by policy. */
class AccessTest {
  private static final long STAMP_MILLIS = 1_800_000_000_000L;
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final InetSocketAddress HERE = address("192.0.2.1");

  private final TestPolicy policy = new TestPolicy(STAMP_MILLIS);
  private long nanos = 5 * SECOND;
  private long wallMillis = STAMP_MILLIS;
  private int hashed;
  private final Access access =
      Access.watching(
          policy.store(),
          "here",
          () -> nanos,
          () -> wallMillis,
          new KeyCheck(secret -> {
            hashed++;
            return ApiKey.sha256(secret);
          }));
  private final PortAuthenticator onLoopback = new PortAuthenticator(access, false);
  private final PortAuthenticator offLoopback = new PortAuthenticator(access, true);

  private static InetSocketAddress address(String text) {
    try {
      return new InetSocketAddress(InetAddress.getByName(text), 4711);
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException(text, e);
    }
  }

  private Caller infer(@Nullable String key) throws AccessException {
    return offLoopback.require(Permission.INFER, HERE, key, null);
  }

  private static void refused(Reason reason, String part, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            AccessException.class, e -> assertThat(e.reason()).isEqualTo(reason))
        .hasMessageContaining(part);
  }

  @Test
  void aKeyDeterminesTenantAndOrigin() throws Exception {
    String key = policy.key("acme", Role.CLIENT);
    String abroad = policy.key("acme", Role.CLIENT, "abroad", ApiKey.NEVER);

    assertThat(infer(key))
        .extracting(Caller::tenant, Caller::origin, Caller::role)
        .containsExactly("acme", "here", Role.CLIENT);
    assertThat(infer(abroad).origin()).isEqualTo("abroad");
  }

  @Test
  void refusesAKeyWhoseDeletionPolicyLacks() throws Exception {
    String paired = policy.pairedKey();
    String other = policy.key("acme", Role.CLIENT);

    access.refuseDeleted(key -> paired.contains(key.name()));

    refused(Reason.NO_KEY, "may have been deleted", () -> infer(paired));
    assertThat(access.pairedKeys()).isEmpty();
    assertThat(infer(other).tenant()).isEqualTo("acme");
  }

  @Test
  void aPairedComputerObservesOnlyAtAPairedNode() throws Exception {
    PortAuthenticator atHome = new PortAuthenticator(access, true, true);
    String paired = policy.pairedKey();
    String other = policy.key(ApiKey.DEFAULT_TENANT, Role.CLIENT);

    assertThat(atHome.require(Permission.OBSERVE, HERE, paired, null).pairedKey()).isNotEmpty();
    assertThat(access.pairedKeys()).hasSize(1);
    assertThat(onLoopback.require(Permission.OBSERVE, HERE, paired, null).pairedKey()).isNotEmpty();
    refused(
        Reason.NOT_ALLOWED,
        "client",
        () -> atHome.require(Permission.READ_POLICY, HERE, paired, null));
    refused(
        Reason.NOT_ALLOWED, "client", () -> atHome.require(Permission.OBSERVE, HERE, other, null));
    refused(
        Reason.NOT_ALLOWED,
        "client",
        () -> offLoopback.require(Permission.OBSERVE, HERE, paired, null));
  }

  @Test
  void requiresAKeyExceptOnLoopback() throws Exception {
    refused(Reason.NO_KEY, "rhizome key create", () -> infer(null));
    assertThat(onLoopback.require(Permission.INFER, HERE, null, null).tenant()).isEmpty();
    assertThat(onLoopback.require(Permission.OBSERVE, HERE, null, null).role()).isNull();
  }

  @Test
  void aPortThatTrustsLoopbackAsksOnlyOtherMachinesForKeysEvenIfPolicyIsOpen() throws Exception {
    PortAuthenticator port = new PortAuthenticator(access, true, true);
    InetSocketAddress other = address("192.0.2.7");
    String key = policy.key("acme", Role.CLIENT);

    assertThat(port.require(Permission.OBSERVE, address("127.0.0.1"), null, null).role()).isNull();
    assertThat(port.require(Permission.INFER, address("::1"), null, null).role()).isNull();
    assertThat(port.require(Permission.INFER, other, key, null).tenant()).isEqualTo("acme");
    refused(
        Reason.NO_KEY,
        "rhizome key create",
        () -> port.require(Permission.INFER, other, null, null));
    policy.put("Mesh", "mesh", "{\"clients\":\"open\"}");
    refused(
        Reason.NO_KEY,
        "from auto to 0.0.0.0",
        () -> port.require(Permission.INFER, other, null, null));
  }

  @Test
  void theMeshResourceCanRequireOrWaiveKeysEverywhere() throws Exception {
    policy.put("Mesh", "mesh", "{\"clients\":\"keys\"}");
    refused(Reason.NO_KEY, "API key", () -> onLoopback.require(Permission.INFER, HERE, null, null));
    policy.put("Mesh", "mesh", "{\"clients\":\"open\"}");
    assertThat(infer(null).role()).isNull();
    policy.put("Mesh", "other", "{\"clients\":\"keys\"}");
    refused(Reason.NO_KEY, "API key", () -> infer(null));
    policy.delete("Mesh", "other");
    policy.put("Mesh", "mesh", "{\"voters\":3}");
    refused(Reason.NO_KEY, "API key", () -> infer(null));
  }

  @Test
  void anUnreadableResourceKeepsItsPreviousRulesOrAllowsNothing() throws Exception {
    policy.put("Mesh", "mesh", "{\"clients\":\"open\"}");
    policy.put("Mesh", "mesh", "{\"clients\":\"open\",\"policy\":{\"maxAge\":\"a while\"}}");
    assertThat(infer(null).role()).as("as before").isNull();
    policy.put("Route", "r", "{\"maxPolicyAge\":\"30s\",\"models\":\"*\"}");
    policy.put("Route", "r", "{\"maxPolicyAge\":\"a while\",\"models\":\"*\"}");
    policy.age(31 * SECOND);
    refused(Reason.STALE_POLICY, "30000 ms", () -> access.requireModel("", List.of("m")));

    policy.put("Mesh", "new", "{\"policy\":{\"maxAge\":\"a while\"}}");
    refused(Reason.NO_KEY, "API key", () -> onLoopback.require(Permission.INFER, HERE, null, null));
    policy.put("Mesh", "new", "{\"clients\":\"certificates\"}");
    refused(Reason.NO_KEY, "API key", () -> onLoopback.require(Permission.INFER, HERE, null, null));
  }

  @Test
  void aWrongKeyIsRefusedEvenWhereNoneIsNeeded() {
    refused(
        Reason.NO_KEY,
        "is not valid",
        () ->
            onLoopback.require(
                Permission.INFER, HERE, KeyText.generate(new Random(9)).text(), null));
    refused(
        Reason.NO_KEY,
        "form",
        () -> onLoopback.require(Permission.INFER, HERE, "rzk1.short", null));
  }

  @Test
  void eachRoleHasItsRightsAndNoMore() throws Exception {
    String client = policy.key("acme", Role.CLIENT);
    String viewer = policy.key("acme", Role.VIEWER);
    List<Permission> clients = new ArrayList<>();
    List<Permission> viewers = new ArrayList<>();
    for (Permission right : Permission.values()) {
      if (allowed(right, client)) {
        clients.add(right);
      }
      if (allowed(right, viewer)) {
        viewers.add(right);
      }
    }

    assertThat(clients).containsExactly(Permission.INFER, Permission.MODELS, Permission.CONTROL);
    assertThat(viewers)
        .containsExactly(Permission.MODELS, Permission.OBSERVE, Permission.READ_POLICY);
    refused(Reason.NOT_ALLOWED, "role viewer is not for inference", () -> infer(viewer));
    refused(
        Reason.NO_KEY,
        "operator's proof",
        () -> onLoopback.require(Permission.READ_POLICY, HERE, null, null));
  }

  private boolean allowed(Permission right, String key) {
    try {
      return offLoopback.require(right, HERE, key, null).role() != null;
    } catch (AccessException e) {
      assertThat(e.reason()).isEqualTo(Reason.NOT_ALLOWED);
      return false;
    }
  }

  @Test
  void rejectsADeletedKeyAndAKeyOfADeletedTenant() throws Exception {
    String key = policy.key("acme", Role.CLIENT);
    String other = policy.key("other", Role.CLIENT);
    policy.delete(ApiKey.KIND, key.substring(5, 21));
    refused(Reason.NO_KEY, "is not valid", () -> infer(key));
    policy.delete("Tenant", "other");
    refused(Reason.NOT_ALLOWED, "tenant 'other', which policy does not have", () -> infer(other));
  }

  @Test
  void aKeyExpiresByWallClockOrByPolicyTimestampIfTheClockIsUnset() throws Exception {
    policy.put("Tenant", "acme", "{}");
    String key = policy.key("acme", Role.CLIENT, "", STAMP_MILLIS + 1000);
    wallMillis = 0;
    assertThat(infer(key).tenant()).isEqualTo("acme");
    wallMillis = STAMP_MILLIS + 1000;
    refused(Reason.NO_KEY, "expired at 2027-01-15", () -> infer(key));

    wallMillis = 0;
    String old = policy.key("acme", Role.CLIENT, "", STAMP_MILLIS - 1000);
    refused(Reason.NO_KEY, "expired", () -> infer(old));
  }

  @Test
  void aLeaderClockYearsAheadDoesNotExpireKeys() throws Exception {
    long ahead = STAMP_MILLIS + TimeUnit.DAYS.toMillis(3650);
    TestPolicy stamped = new TestPolicy(ahead);
    stamped.put("Tenant", "acme", "{}");
    String key = stamped.key("acme", Role.CLIENT, "", STAMP_MILLIS + TimeUnit.DAYS.toMillis(30));
    PortAuthenticator authenticator =
        new PortAuthenticator(
            Access.watching(stamped.store(), "here", () -> nanos, () -> wallMillis), true);

    assertThat(authenticator.require(Permission.INFER, HERE, key, null).tenant()).isEqualTo("acme");
  }

  /** Threat model: a caller without a key cannot "tell an unknown key id from a wrong secret". */
  @Test
  void anUnknownIdTakesTheSameStepsAndGetsTheSameAnswerAsAWrongSecret() {
    String key = policy.key("acme", Role.CLIENT);
    String stranger = KeyText.generate(new Random(9)).text();
    String wrongSecret = key.substring(0, 22) + stranger.substring(22);

    String first = refusal(wrongSecret);
    assertThat(hashed).isEqualTo(1);
    String second = refusal(stranger);
    assertThat(hashed).isEqualTo(2);
    assertThat(second).isEqualTo(first);
  }

  private String refusal(String key) {
    try {
      return infer(key).toString();
    } catch (AccessException e) {
      return e.reason() + " " + e.getMessage();
    }
  }

  /** Threat model: a caller without a key cannot "lock out valid keys from the same address". */
  @Test
  void throttlesInvalidKeysButAcceptsAValidKeyFromTheSameAddress() throws Exception {
    String good = policy.key("acme", Role.CLIENT);
    Random random = new Random(3);
    int waits = 0;
    for (int i = 0; i < 10_000; i++) {
      if (refusal(KeyText.generate(random).text()).startsWith("TOO_MANY")) {
        waits++;
      }
    }

    assertThat(waits).isEqualTo(10_000 - AuthFailureLimiter.BURST);
    assertThat(infer(good).tenant()).isEqualTo("acme");
    refused(Reason.TOO_MANY, "is not valid, and too many", () -> infer("rzk1.short"));
    nanos += SECOND;
    refused(Reason.NO_KEY, "expected the form", () -> infer("rzk1.short"));
  }

  @Test
  void tracksAuthFailuresForABoundedNumberOfAddresses() throws Exception {
    AuthFailureLimiter wrong = new AuthFailureLimiter();
    for (int i = 0; i < 3 * AuthFailureLimiter.MAX_ADDRESSES; i++) {
      wrong.add(
          InetAddress.getByAddress(new byte[] {10, (byte) (i >> 16), (byte) (i >> 8), (byte) i}),
          nanos);
    }
    assertThat(wrong.size()).isEqualTo(AuthFailureLimiter.MAX_ADDRESSES);

    InetAddress one = InetAddress.getByName("2001:db8::1");
    for (int i = 0; i < AuthFailureLimiter.BURST; i++) {
      wrong.add(one, nanos);
    }
    assertThat(wrong.exhausted(InetAddress.getByName("2001:db8::2"), nanos)).isTrue();
    assertThat(wrong.exhausted(InetAddress.getByName("2001:db8:0:1::1"), nanos)).isFalse();
    assertThat(wrong.exhausted(one, nanos + SECOND)).isFalse();
  }

  /** Threat model: the holder of the CA key cannot "get a right in the mesh by a certificate". */
  @Test
  void aClientCertificateAuthenticatesOnlyAsItsRegisteredKey() throws Exception {
    Bytes certificate = ApiKey.sha256(Bytes.of(new byte[] {1}));
    Bytes stranger = ApiKey.sha256(Bytes.of(new byte[] {2}));
    policy.put("Tenant", "acme", "{}");
    policy.certificate("acme", Role.VIEWER, certificate);

    assertThat(offLoopback.require(Permission.OBSERVE, HERE, null, certificate))
        .extracting(Caller::tenant, Caller::origin, Caller::role)
        .containsExactly("acme", "here", Role.VIEWER);
    refused(
        Reason.NO_KEY,
        "no API key is registered for this client certificate",
        () -> onLoopback.require(Permission.OBSERVE, HERE, null, stranger));
    String key = policy.key("acme", Role.CLIENT);
    assertThat(offLoopback.require(Permission.INFER, HERE, key, stranger).role())
        .isEqualTo(Role.CLIENT);
  }

  @Test
  void aTenantUsesOnlyItsModels() throws Exception {
    policy.put("Tenant", "acme", "{\"models\":[\"digits\"]}");

    access.requireModel("acme", List.of("digits"));
    refused(
        Reason.NOT_ALLOWED,
        "tenant 'acme' may not use model 'other'",
        () -> access.requireModel("acme", List.of("other")));
    refused(
        Reason.STALE_POLICY,
        "does not have tenant",
        () -> access.requireModel("new", List.of("digits")));
    access.requireModel("", List.of("other"));
  }

  @Test
  void aTenantMayUseAModelByEitherOfItsNames() throws Exception {
    policy.put("Tenant", "acme", "{\"models\":[\"prod\"]}");
    policy.put("Tenant", "lab", "{\"models\":[\"digits\"]}");
    policy.put("Tenant", "other", "{\"models\":[\"else\"]}");

    access.requireModel("acme", List.of("prod", "digits"));
    access.requireModel("lab", List.of("prod", "digits"));
    refused(
        Reason.NOT_ALLOWED,
        "tenant 'other' may not use model 'prod', that is 'digits'",
        () -> access.requireModel("other", List.of("prod", "digits")));
    refused(Reason.NOT_ALLOWED, "'digits'", () -> access.requireModel("acme", List.of("digits")));
  }

  @Test
  void theMaximumPolicyAgeAlsoAppliesThroughAnAlias() throws Exception {
    policy.put("Route", "strict", "{\"maxPolicyAge\":\"30s\",\"models\":\"prod\"}");
    policy.age(31 * SECOND);

    refused(
        Reason.STALE_POLICY, "'prod'", () -> access.requireModel("", List.of("prod", "digits")));
    access.requireModel("", List.of("digits"));
  }

  @Test
  void aTenantOverItsTokenBudgetWaitsUntilItRefills() throws Exception {
    Caller caller = infer(policy.key("acme", Role.CLIENT));
    access.requireTokens(caller.tenant());
    policy.put("Tenant", "acme", "{\"tokensPerMinute\":600}");
    access.requireTokens(caller.tenant());
    access.countTokens(caller.tenant(), 619);

    assertThatThrownBy(() -> access.requireTokens(caller.tenant()))
        .isInstanceOfSatisfying(
            AccessException.class, e -> assertThat(e.retryNanos()).isEqualTo(2 * SECOND))
        .hasMessageContaining("used up its 600 tokens a minute");
    nanos += 2 * SECOND;
    access.requireTokens(caller.tenant());
  }

  @Test
  void enforcesATenantsRateLimitAndRefillsItOverTime() throws Exception {
    String key = policy.key("acme", Role.CLIENT);
    policy.put("Tenant", "acme", "{\"rate\":2}");
    Caller caller = infer(key);

    access.admit(caller).end();
    access.admit(caller).end();
    refused(Reason.TOO_MANY, "over its 2.0 requests a second", () -> access.admit(caller).end());
    nanos += SECOND / 2;
    access.admit(caller).end();
    refused(Reason.TOO_MANY, "over its", () -> access.admit(caller).end());

    policy.put("Tenant", "acme", "{\"rate\":0}");
    refused(Reason.TOO_MANY, "over its 0.0", () -> access.admit(caller).end());
    policy.put("Tenant", "acme", "{}");
    access.admit(caller).end();
  }

  @Test
  void enforcesATenantsConcurrencyLimit() throws Exception {
    String key = policy.key("acme", Role.CLIENT);
    policy.put("Tenant", "acme", "{\"concurrency\":2}");
    Caller caller = infer(key);

    Access.Permit first = access.admit(caller);
    Access.Permit second = access.admit(caller);
    refused(Reason.TOO_MANY, "2 requests running", () -> access.admit(caller).end());
    first.end();
    access.admit(caller).end();
    second.end();
  }

  @Test
  void rejectsRequestsIfPolicyIsTooOld() throws Exception {
    policy.put("Route", "strict", "{\"maxPolicyAge\":\"30s\",\"models\":\"med-*\"}");
    policy.age(29 * SECOND);
    access.requireModel("", List.of("med-1"));
    assertThat(access.policyAge()).contains("29");

    nanos += 2 * SECOND;
    policy.age(31 * SECOND);
    refused(
        Reason.STALE_POLICY,
        "policy at this node is 31 s old: no majority is in reach; 'med-1' may be served with"
            + " policy of at most 30000 ms",
        () -> access.requireModel("", List.of("med-1")));
    refused(Reason.STALE_POLICY, "old", () -> access.requireModel("", List.of("med-1")));
    access.requireModel("", List.of("digits"));

    policy.put("Mesh", "mesh", "{\"policy\":{\"maxAge\":\"10s\"}}");
    refused(Reason.STALE_POLICY, "10000 ms", () -> access.requireModel("", List.of("digits")));
  }

  @Test
  void unconfirmedPolicyHasAnUnknownAgeAndExceedsAnyMaxAge() throws Exception {
    assertThat(access.policyAge()).isEmpty();
    nanos += SECOND;
    policy.age(Long.MAX_VALUE);
    assertThat(access.policyAge()).contains("unknown");
    access.requireModel("", List.of("digits"));
    policy.put("Mesh", "mesh", "{\"policy\":{\"maxAge\":\"24h\"}}");
    refused(
        Reason.STALE_POLICY,
        "has not been confirmed since it started",
        () -> access.requireModel("", List.of("digits")));
  }

  @Test
  void readsAKeyFromEitherHeaderAndIgnoresOtherCredentials() {
    assertThat(KeyText.fromHeaders("Bearer rzk1.a.b", null)).isEqualTo("rzk1.a.b");
    assertThat(KeyText.fromHeaders("bearer rzk1.a.b", null)).isEqualTo("rzk1.a.b");
    assertThat(KeyText.fromHeaders(null, "rzk1.a.b")).isEqualTo("rzk1.a.b");
    assertThat(KeyText.fromHeaders("Basic cnprMQ==", "rzk1.a.b")).isEqualTo("rzk1.a.b");
    assertThat(KeyText.fromHeaders("Bearer eyJ", "sk-1")).isNull();
    assertThat(KeyText.fromHeaders(null, null)).isNull();
  }

  @Test
  void keyTextRoundTripsAndToStringHidesTheSecret() {
    KeyText key = KeyText.generate(new Random(4));
    assertThat(KeyText.parse(key.text())).contains(key);
    assertThat(key.toString()).isEqualTo("rzk1." + key.id());
    assertThat(KeyText.parse(key.text() + "A")).isEmpty();
    assertThat(KeyText.parse(key.text().toUpperCase(Locale.ROOT))).isEmpty();
  }

  @Test
  void tellsEveryCallerToRetryWhilePolicyIsAwaited() throws AccessException {
    AtomicBoolean awaited = new AtomicBoolean(true);
    access.closeWhile(awaited::get);
    String notYetKnown = KeyText.generate(new Random(4)).text();
    String reason = "does not have the mesh's policy yet";

    refused(
        Reason.STALE_POLICY, reason, () -> onLoopback.require(Permission.INFER, HERE, null, null));
    refused(Reason.STALE_POLICY, reason, () -> infer(null));
    refused(Reason.STALE_POLICY, reason, () -> infer(notYetKnown));
    refused(Reason.STALE_POLICY, reason, () -> access.requireModel("", List.of("forwarded")));
    awaited.set(false);
    assertThat(onLoopback.require(Permission.INFER, HERE, null, null).tenant()).isEmpty();
  }

  @Test
  void aRevokedNodeRefusesInferenceButStillShowsItsStatus() throws AccessException {
    access.refuseInference("node a was revoked");

    refused(
        Reason.STALE_POLICY,
        "was revoked",
        () -> onLoopback.require(Permission.INFER, HERE, null, null));
    assertThat(onLoopback.require(Permission.OBSERVE, HERE, null, null).tenant()).isEmpty();
  }
}
