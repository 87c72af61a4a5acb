// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.node.base.outbound.PostResponse;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Renews the expiring token that {@code hf auth login} stores after a login in the browser.
 *
 * <p>The protocol and the files are those of huggingface_hub 2.8. The INI file {@code
 * stored_tokens} has a section for each login, with {@code hf_token}, {@code refresh_token} and
 * {@code expires_at}. The hub may replace the refresh token, so the answer must be stored, or the
 * user's other programs would be logged out.
 *
 * @param tokenFile holds the active token, next to {@code stored_tokens}
 * @param clientId the OAuth client that the token was issued to
 * @param report is told if the login has expired for good
 */
record BrowserLogin(Path tokenFile, String clientId, TokenEndpoint hub, Consumer<String> report) {
  /** The public id of the hub's command line. */
  static final String DEFAULT_CLIENT_ID = "26be6b09-91c5-47da-9861-d2d2bb7a7e36";

  /** A token is renewed this early, so that it outlasts a long download. */
  private static final Duration MARGIN = Duration.ofDays(1);

  /** The hub's {@code /oauth/token}. */
  interface TokenEndpoint {
    PostResponse post(String form) throws IOException, InterruptedException;
  }

  /**
   * Returns the active token, renewed if it is due. Returns no token if it has expired and cannot
   * be renewed, because public models need none.
   */
  String token(Instant now) throws IOException, InterruptedException {
    String token = active();
    Optional<String> due = dueSection(token, now);
    if (due.isEmpty()) {
      return token;
    }
    try (FileChannel lock = FileChannel.open(sibling("stored_tokens.lock"), CREATE, WRITE)) {
      var _ = lock.lock();
      // Another pull may have renewed the token meanwhile.
      return active().equals(token) ? renew(due.get(), now) : active();
    } catch (IOException e) {
      if (now.getEpochSecond() < expiresAt(due.get())) {
        return token;
      }
      report.accept(
          "the token in %s has expired and cannot be renewed (%s); going on without it. For a private or gated model, run: hf auth login"
              .formatted(tokenFile, e.getMessage()));
      return "";
    }
  }

  private String active() throws IOException {
    return Files.isRegularFile(tokenFile) ? TextFiles.read(tokenFile).strip() : "";
  }

  private Path sibling(String name) {
    return tokenFile.resolveSibling(name);
  }

  /** Returns the section of a token, if the token can be renewed and expires soon. */
  private Optional<String> dueSection(String token, Instant now) {
    try {
      return Arrays.stream(Files.readString(sibling("stored_tokens")).split("(?m)^(?=\\[)"))
          .filter(section -> !token.isEmpty() && field(section, "hf_token").equals(token))
          .filter(section -> !field(section, "refresh_token").isEmpty())
          .filter(section -> expiresAt(section) <= now.plus(MARGIN).getEpochSecond())
          .findFirst();
    } catch (IOException noLogins) {
      return Optional.empty();
    }
  }

  private String renew(String section, Instant now) throws IOException, InterruptedException {
    String refreshToken = field(section, "refresh_token");
    PostResponse answer =
        hub.post(
            "grant_type=refresh_token&refresh_token=%s&client_id=%s"
                .formatted(
                    URLEncoder.encode(refreshToken, UTF_8), URLEncoder.encode(clientId, UTF_8)));
    JsonNode grant = parse(answer.body());
    String token = text(grant, "access_token").orElseThrow(() -> refusal(answer, grant));
    String renewed =
        "%s\nhf_token = %s\nrefresh_token = %s\n%s\n"
            .formatted(
                section.lines().findFirst().orElseThrow(),
                token,
                text(grant, "refresh_token").orElse(refreshToken),
                grant.has("expires_in")
                    ? "expires_at = "
                        + (now.getEpochSecond() + grant.path("expires_in").asLong())
                        + "\n"
                    : "");
    Path logins = sibling("stored_tokens").toRealPath();
    DurableFiles.replacePrivate(logins, Files.readString(logins).replace(section, renewed));
    DurableFiles.replacePrivate(tokenFile.toRealPath(), token);
    return token;
  }

  private static IOException refusal(PostResponse answer, JsonNode grant) {
    return new IOException(
        grant.path("error").asText().equals("invalid_grant")
            ? "the login has ended"
            : "the hub answered with HTTP status " + answer.status());
  }

  private static JsonNode parse(byte[] body) throws IOException {
    try {
      return new ObjectMapper().readTree(body);
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance(); // The message would quote the body, which may hold a token.
    }
  }

  /** Returns a token of the hub's answer, unless it is absent or has a character that none has. */
  private static Optional<String> text(JsonNode grant, String name) {
    return Optional.of(grant.path(name).asText("")).filter(token -> token.matches("[!-~]+"));
  }

  private static long expiresAt(String section) {
    String seconds = field(section, "expires_at");
    return seconds.matches("\\d{1,18}") ? Long.parseLong(seconds) : Long.MAX_VALUE;
  }

  private static String field(String section, String name) {
    Matcher line = Pattern.compile("(?m)^" + name + " *[=:] *(\\S+)").matcher(section);
    return line.find() ? line.group(1) : "";
  }
}
