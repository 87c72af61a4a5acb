// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Bytes;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.mesh.v1.PairingPurpose;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.access.KeyText;
import io.rhizome.node.policy.access.Role;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.TokenBody;
import io.rhizome.node.policy.enrollment.TokenKey;
import io.rhizome.v1.CreateCodeRequest;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The join token and the API key of which a code gives one. An operator has signed both in advance,
 * because a node cannot write policy. Neither is in policy until a machine has proved the code, so
 * an unused code leaves nothing behind. Immutable.
 */
public final class PairingOffer {
  /** The voters judge the expiry by their own clocks, which may be hours off. */
  private static final Duration TOKEN_LIFETIME = Duration.ofDays(1);

  private static final ResourceKey TENANT = new ResourceKey("Tenant", ApiKey.DEFAULT_TENANT);

  private final CreateCodeRequest secrets;
  private final Proposal token;
  private final Proposal tenant;
  private final Proposal key;

  /**
   * New secrets, and the changes that an operator must sign for them, each as a proposal of its
   * own.
   */
  public record Draft(ByteString tokenSecret, String apiKey, List<Change> changes) {
    public static Draft generate(long nowMillis) {
      byte[] seed = TokenKey.newSeed();
      TokenKey token = new TokenKey(seed);
      TokenBody body =
          new TokenBody(
              nowMillis + TOKEN_LIFETIME.toMillis(),
              Bytes.of(token.publicKey()),
              new TreeMap<>(),
              1);
      KeyText text = KeyText.generate(new SecureRandom());
      ApiKey key =
          new ApiKey(
              text.id(),
              ApiKey.pairedName(text.id()),
              TENANT.name(),
              Role.CLIENT,
              "",
              ApiKey.NEVER,
              ApiKey.AuthMethod.SECRET,
              ApiKey.sha256(text.secret()));
      return new Draft(
          ByteString.copyFrom(seed),
          text.text(),
          List.of(
              Change.put(EnrollmentKind.TOKEN.key(token.id()), body.text(), Change.ABSENT),
              Change.put(TENANT, "{}", Change.ABSENT),
              Change.put(key.key(), key.body(), Change.ABSENT)));
    }

    /** Omits the secrets, so the result is safe to log. */
    @Override
    public String toString() {
      return changes.toString();
    }
  }

  /** Reads a request; throws {@link IllegalArgumentException} unless it has a signed draft. */
  PairingOffer(CreateCodeRequest request) {
    if (request.getProposalsCount() != 3) {
      throw new IllegalArgumentException(
          "proposals: expected those of the Token, the Tenant and the ApiKey, but got "
              + request.getProposalsCount());
    }
    KeyText text =
        KeyText.parse(request.getApiKey())
            .orElseThrow(() -> new IllegalArgumentException("api_key: expected rzk1.ID.SECRET"));
    secrets = request;
    String tokenId = new TokenKey(request.getTokenSecret().toByteArray()).id();
    token = creating(request, 0, EnrollmentKind.TOKEN.key(tokenId));
    tenant = creating(request, 1, TENANT);
    key = creating(request, 2, new ResourceKey(ApiKey.KIND, text.id()));
    var _ = tokenBody();
  }

  private static Proposal creating(CreateCodeRequest request, int index, ResourceKey expected) {
    Proposal proposal = PolicyCodec.proposal(request.getProposals(index).toByteArray());
    Change change = proposal.changes().get(0);
    if (proposal.changes().size() != 1
        || !change.key().equals(expected)
        || change.body() == null
        || change.expected() != Change.ABSENT) {
      throw new IllegalArgumentException(
          "proposals[%d] must create %s, and do nothing else".formatted(index, expected));
    }
    return proposal;
  }

  private TokenBody tokenBody() {
    Change change = token.changes().get(0);
    return TokenBody.parse(change.key(), Objects.requireNonNull(change.body()));
  }

  /** Puts the token or the key into policy. The voters verify the operator now. Idempotent. */
  CompletionStage<Long> commit(PairingPurpose purpose, PolicyStore policy) {
    if (purpose == PairingPurpose.JOIN) {
      return policy.propose(token);
    }
    CompletionStage<Long> hasTenant =
        policy.snapshot().resources().containsKey(TENANT)
            ? CompletableFuture.completedFuture(0L)
            : policy.propose(tenant);
    return hasTenant.thenCompose(version -> policy.propose(key));
  }

  /** The join token, without seeds. */
  JoinToken.Builder joinToken() {
    return JoinToken.newBuilder()
        .setMesh(token.mesh())
        .setSecret(secrets.getTokenSecret())
        .setExpiresMillis(tokenBody().expiresMillis());
  }

  String apiKey() {
    return secrets.getApiKey();
  }

  String keyId() {
    return key.changes().get(0).key().name();
  }
}
