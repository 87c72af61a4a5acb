// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.google.protobuf.InvalidProtocolBufferException;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.JoinSeed;
import io.rhizome.mesh.v1.JoinToken;
import io.rhizome.text.ConfigException;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/** The text form of a join token: {@code rzt1.} and the base64url of a {@link JoinToken}. */
public final class JoinText {
  private static final String PREFIX = "rzt1.";
  private static final int MAX_CHARACTERS = 4096;
  private static final int MAX_SEEDS = 8;
  private static final int MAX_ADDRESSES = 8;

  private JoinText() {}

  /** Returns the addresses of a seed, its main one first. */
  public static List<Endpoint> addresses(JoinSeed seed) {
    Endpoint main = Endpoint.parse(seed.getAddress());
    return Stream.concat(
            Stream.of(main),
            seed.getOtherHostsList().stream().map(host -> new Endpoint(host, main.port())))
        .distinct()
        .limit(MAX_ADDRESSES)
        .toList();
  }

  /** The text of that token. */
  public static String of(JoinToken token) {
    return PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(token.toByteArray());
  }

  /** Parses a token. The {@link ConfigException} for an invalid one omits the secret text. */
  public static JoinToken parse(String text) {
    if (!text.startsWith(PREFIX) || text.length() > MAX_CHARACTERS) {
      throw new ConfigException("not a join token; `rhizome token create` prints one");
    }
    try {
      JoinToken token =
          JoinToken.parseFrom(Base64.getUrlDecoder().decode(text.substring(PREFIX.length())));
      new TokenKey(token.getSecret().toByteArray());
      if (token.getSeedsCount() == 0 || token.getSeedsCount() > MAX_SEEDS) {
        throw new IllegalArgumentException("it names %d seeds".formatted(token.getSeedsCount()));
      }
      token
          .getSeedsList()
          .forEach(seed -> {
            var _ = addresses(seed);
            NodeId.of(seed.getNode().toByteArray());
          });
      return token;
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new ConfigException(
          "the join token is damaged (%s); copy all of it".formatted(e.getMessage()), e);
    }
  }
}
