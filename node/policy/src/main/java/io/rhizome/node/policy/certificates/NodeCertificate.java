// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.certificates;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.keys.SelfSigned;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * A node's certificate from the mesh CA, distributed through policy. Not secret, because it is
 * useless without the node's key. Immutable.
 *
 * @param node the node's id
 * @param pem the certificate
 */
public record NodeCertificate(NodeId node, String pem) {
  /** The kind of its resource in policy. */
  public static final String KIND = "Certificate";

  /** The file in a node's {@code identity} directory. */
  public static final String FILE = "certificate.pem";

  /** The longest certificate that policy takes. */
  public static final int MAX_CHARACTERS = 30_000;

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Returns a certificate that policy and renewers take, or throws {@link ConfigException}. */
  public static String requireFitting(String pem) {
    if (pem.length() > MAX_CHARACTERS) {
      throw new ConfigException(
          "a certificate would take %d characters, and the limit is %d; name fewer hosts"
              .formatted(pem.length(), MAX_CHARACTERS));
    }
    return pem;
  }

  /** The name of that node's certificate in policy. */
  public static ResourceKey key(NodeId node) {
    return new ResourceKey(KIND, node.toString());
  }

  /** The resource's body, as canonical JSON. */
  public String body() {
    try {
      return JSON.writeValueAsString(Map.of("pem", pem));
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("text can be written as JSON", e);
    }
  }

  /** Reads what {@link #body} wrote. */
  public static NodeCertificate parse(NodeId node, String body) {
    try {
      return new NodeCertificate(node, JSON.readTree(body).path("pem").asText());
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("certificate of " + node + " is not JSON", e);
    }
  }

  /**
   * Returns the name of the mesh's present CA, which is the one that signed the newest certificate
   * in policy. The name derives from the CA's key. Empty while the CA is being changed, when two
   * count.
   */
  public static Optional<X500Principal> authorityIn(PolicySnapshot policy) {
    return Stream.concat(
            policy.list(KIND).values().stream(),
            Stream.ofNullable(policy.resources().get(PolicySnapshot.EXCERPT)))
        .max(Comparator.comparingLong(Resource::version))
        .flatMap(newest -> authorityOf(newest.body()));
  }

  /**
   * Reduces the body of a certificate to the name of its CA, which is all that an excerpt keeps.
   */
  public static String authorityBody(String body) {
    ObjectNode reduced = JSON.createObjectNode();
    authorityOf(body).ifPresent(name -> reduced.put("authority", name.getName()));
    return reduced.toString();
  }

  private static Optional<X500Principal> authorityOf(String body) {
    try {
      JsonNode json = JSON.readTree(body);
      return json.has("authority")
          ? Optional.of(new X500Principal(json.path("authority").asText()))
          : Optional.of(decode(KIND, json.path("pem").asText()))
              .filter(issued -> !MeshAuthority.isIssuedDuringChange(issued))
              .map(X509Certificate::getIssuerX500Principal);
    } catch (JsonProcessingException | ConfigException | IllegalArgumentException damaged) {
      return Optional.empty(); // The certificate's own node reports the damage.
    }
  }

  /** Decodes the certificate; throws {@link ConfigException} if it is damaged. */
  public X509Certificate decode() {
    return decode("the certificate of " + node.shortName(), pem);
  }

  /** Writes the certificate into the directory of a stopped node. Blocks. */
  public void write(Path nodeDirectory) throws IOException {
    fileIn(StateDirectory.open(nodeDirectory), node).write(this);
  }

  /** The file that keeps a node's certificate. */
  public static StateFile<NodeCertificate> fileIn(StateDirectory state, NodeId node) {
    Function<String, NodeCertificate> read =
        pem -> {
          var _ = decode(FILE, pem);
          return new NodeCertificate(node, pem);
        };
    return state
        .in("identity")
        .file(
            FILE,
            StateFormat.reported(
                StateFormat.Codec.TEXT.as(NodeCertificate::pem, read),
                "run `rhizome node certify " + Problem.THIS_NODE + "`"));
  }

  /** The file in which a pod keeps the text for {@link MeshAuthority#withChain}. */
  public static StateFile<String> chainFileIn(StateDirectory state) {
    return state
        .in("identity")
        .file(MeshAuthority.CHAIN_FILE, StateFormat.fetched(StateFormat.Codec.TEXT));
  }

  private static X509Certificate decode(String origin, String text) {
    try {
      byte[] der =
          Pem.find("CERTIFICATE", text)
              .orElseThrow(
                  () -> new ConfigException(origin + ": no certificate in PEM form in it"));
      return SelfSigned.read(der);
    } catch (CertificateException | IllegalArgumentException e) {
      throw new ConfigException(origin + ": damaged certificate: " + e.getMessage(), e);
    }
  }
}
