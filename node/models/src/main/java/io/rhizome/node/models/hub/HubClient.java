// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.node.base.outbound.HttpTarget;
import io.rhizome.node.base.outbound.IncomingResponse;
import io.rhizome.node.base.outbound.OutboundException;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.executor.devices.HostSystem;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads model repositories over the HTTP interface of the Hugging Face hub. Blocks. */
public final class HubClient {
  private static final String DEFAULT_ENDPOINT = "https://huggingface.co";
  private static final String LICENCE_TAG = "license:";

  /** The hub also tags format conversions as quantized. */
  private static final String ORIGINAL_TAG = "base_model:quantized:";

  /** A listing of 10,000 files has 2 MB. */
  private static final int MAX_LISTING_BYTES = 16 << 20;

  /** A page of the hub has 1,000 entries. */
  private static final int MAX_PAGES = 500;

  private static final int MAX_FILES = 200_000;
  private static final Pattern NEXT_PAGE = Pattern.compile("<([^<>]*)>\\s*;\\s*rel=\"?next\\b");

  private final URI endpoint;
  private final HubRequests web;
  private final ObjectMapper json = new ObjectMapper();

  private HubClient(URI endpoint, HubRequests web) {
    this.endpoint = endpoint;
    this.web = web;
  }

  /**
   * A client with the settings of the hub's own client: its endpoint and token.
   *
   * @param ca the PEM certificates that verify the servers; empty for this machine's
   * @param pause waits before a retry
   * @param report is told of each wait before a retry, and of a login that has expired
   */
  public static HubClient of(
      Map<String, String> environment,
      String ca,
      OutboundHttp http,
      InstantSource clock,
      CallRetries.Pause pause,
      Consumer<String> report) {
    String endpoint = environment.getOrDefault("HF_ENDPOINT", "");
    URI hub =
        URI.create(endpoint.isBlank() ? DEFAULT_ENDPOINT : endpoint.strip().replaceAll("/+$", ""));
    BrowserLogin.TokenEndpoint tokens =
        form ->
            http.post(
                new HttpTarget(URI.create(hub + "/oauth/token"), ca, Map.of()),
                "application/x-www-form-urlencoded",
                form.getBytes(StandardCharsets.UTF_8),
                HubRequests.SILENCE_LIMIT);
    HubToken token = new HubToken(environment, tokens, clock, report);
    return new HubClient(hub, new HubRequests(http, hub, ca, token, pause, report));
  }

  /** Lists the files of a repository at a revision. */
  public HubSnapshot list(HubReference reference) throws IOException {
    JsonNode info =
        read(address(
                "/api/models/"
                    + reference.repository()
                    + "/revision/"
                    + encode(reference.revision())))
            .body();
    // The hub redirects a name without an owner, and the old name of a repository that has moved.
    String id = info.path("id").asText();
    String repository = HubReference.isRepository(id) ? id : reference.repository();
    String commit = info.path("sha").asText();
    List<HubFile> files = new ArrayList<>();
    URI next = address("/api/models/" + repository + "/tree/" + commit + "?recursive=true");
    for (int pages = 0; next != null; pages++) {
      if (pages == MAX_PAGES || files.size() > MAX_FILES) {
        throw new HubException(
            repository
                + " has too many files to list; download the model's files with hf download, and push them");
      }
      Page page = read(next);
      for (JsonNode entry : page.body()) {
        if (entry.path("type").asText().equals("file")) {
          files.add(file(repository, entry));
        }
      }
      next = page.next();
    }
    return new HubSnapshot(
        repository,
        commit,
        tag(info, LICENCE_TAG),
        info.path("pipeline_tag").asText(),
        tag(info, ORIGINAL_TAG),
        files);
  }

  private static HubFile file(String repository, JsonNode entry) throws HubException {
    String sha256 = entry.path("lfs").path("oid").asText();
    if (sha256.startsWith("*")) {
      // The hub lists a gated repository for anyone, but masks its checksums.
      throw HubErrors.gated(repository);
    }
    return new HubFile(
        entry.path("path").asText(),
        entry.path("size").asLong(),
        sha256.isEmpty()
            ? new Checksum(true, entry.path("oid").asText())
            : Checksum.sha256(sha256));
  }

  /** The rest of the first tag with that prefix; empty if there is none. */
  private static String tag(JsonNode info, String prefix) {
    for (JsonNode tag : info.path("tags")) {
      if (tag.asText().startsWith(prefix)) {
        return tag.asText().substring(prefix.length());
      }
    }
    return "";
  }

  /** An answer, and the address of its continuation if it has one. */
  private record Page(JsonNode body, @Nullable URI next) {}

  private Page read(URI address) throws IOException {
    try (IncomingResponse response = web.get(address, 0)) {
      if (response.status() != HttpURLConnection.HTTP_OK) {
        throw HubErrors.of(address, response);
      }
      byte[] body = response.readNBytes(MAX_LISTING_BYTES);
      if (body.length == MAX_LISTING_BYTES) {
        throw new HubException(address + " answers with more than 16 MiB");
      }
      Matcher next = NEXT_PAGE.matcher(response.header("Link"));
      return new Page(json.readTree(body), next.find() ? address.resolve(next.group(1)) : null);
    } catch (OutboundException brokenOff) {
      throw HubErrors.of(address, brokenOff);
    }
  }

  /** Downloads a repository file into a folder under its own name and returns the path. */
  public Path fetch(HubSnapshot snapshot, HubFile file, Path folder, Progress progress)
      throws IOException {
    String path = encode(file.path()).replace("%2F", "/");
    URI address =
        address("/" + snapshot.repository() + "/resolve/" + snapshot.commit() + "/" + path);
    return fetch(address, file.checksum(), folder, progress);
  }

  /** Fetches a file from any web server. */
  public Path fetch(URI address, Checksum checksum, Path folder, Progress progress)
      throws IOException {
    String path = address.getPath();
    String name = path.substring(path.lastIndexOf('/') + 1);
    // Windows forbids these characters in a name, and a backslash or a colon could lead out of the
    // folder.
    Path target =
        folder.resolve(HostSystem.WINDOWS ? name.replaceAll("[\\\\:*?\"<>|]", "_") : name);
    Files.createDirectories(folder);
    new FileDownload(web, progress).fetch(address, target, checksum);
    return target;
  }

  private static String encode(String segment) {
    return URLEncoder.encode(segment, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private URI address(String path) throws HubException {
    try {
      return new URI(endpoint + path);
    } catch (URISyntaxException e) {
      throw new HubException("'" + endpoint + path + "' is not a valid URL");
    }
  }
}
