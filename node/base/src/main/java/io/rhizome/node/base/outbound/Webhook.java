// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.text.Urls;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A server that policy names: a receiver of alerts, or a pipeline's sink. It has either a URL or
 * the name of a secret that holds one. Absent texts are empty.
 */
public record Webhook(String url, String urlSecret, String tokenSecret, String ca) {

  private static final Pattern TOKEN_IN_QUERY =
      Pattern.compile("(?i)[?&][\\w-]*(token|key|secret|sig|signature|auth)=");

  /** Reads the fields of a document that has its URL in {@code urlField}. */
  public static Webhook of(JsonNode fields, String urlField) {
    return new Webhook(
        fields.path(urlField).asText(),
        fields.path("urlSecret").asText(),
        fields.path("tokenSecret").asText(),
        fields.path("ca").asText());
  }

  /** Returns a webhook without secrets. */
  public static Webhook at(String url) {
    return new Webhook(url, "", "", "");
  }

  /** Tests whether the URL, which viewers of policy can read, seems to hold a token. */
  public boolean showsToken() {
    return TOKEN_IN_QUERY.matcher(url).find();
  }

  /**
   * Looks up this node's secrets. Blocks. Call it for each request, so that a replaced secret needs
   * no restart.
   *
   * @throws IOException if a secret is unusable; the message has the remedy and never the value
   */
  public HttpTarget target(NodeSecrets secrets) throws IOException {
    URI address =
        parseUrl(urlSecret.isEmpty() ? url : secrets.read(urlSecret))
            .orElseThrow(() ->
                new IOException(
                    "the secret '%s' must hold an HTTP URL without a user or password"
                        .formatted(urlSecret)));
    if (!ca.isEmpty() && !"https".equals(address.getScheme())) {
      throw new IOException(
          "the secret '%s' must hold an https:// URL, because the document has a ca"
              .formatted(urlSecret));
    }
    return new HttpTarget(
        address,
        ca,
        tokenSecret.isEmpty()
            ? Map.of()
            : Map.of("Authorization", Authorization.of(secrets.read(tokenSecret))));
  }

  /** Parses a webhook's URL; empty unless it is an HTTP URL without a user. */
  public static Optional<URI> parseUrl(String text) {
    try {
      URI url = new URI(text);
      boolean http = "http".equals(url.getScheme()) || "https".equals(url.getScheme());
      return http && Urls.authority(url).filter(server -> server.login().isEmpty()).isPresent()
          ? Optional.of(url)
          : Optional.empty();
    } catch (URISyntaxException e) {
      return Optional.empty(); // The message would quote the URL, which may be secret.
    }
  }
}
