// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.hub;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Reads model repositories over the HTTP interface of the Hugging Face hub. Blocks. */
public final class HubClient {
  private static final String DEFAULT_ENDPOINT = "https://huggingface.co";
  private static final String LICENCE_TAG = "license:";

  /** The hub also tags format conversions as quantized. */
  private static final String ORIGINAL_TAG = "base_model:quantized:";

  /** A listing of 10,000 files has 2 MB. */
  private static final int MAX_LISTING_BYTES = 16 << 20;

  private final URI endpoint;
  private final WebClient web;
  private final ObjectMapper json = new ObjectMapper();

  private HubClient(URI endpoint, WebClient web) {
    this.endpoint = endpoint;
    this.web = web;
  }

  /** A client with the settings that other tools use: {@code HF_ENDPOINT} and {@code HF_TOKEN}. */
  public static HubClient of(Map<String, String> environment) {
    String endpoint = environment.getOrDefault("HF_ENDPOINT", "");
    String token = environment.getOrDefault("HF_TOKEN", "").strip();
    URI hub =
        URI.create(endpoint.isBlank() ? DEFAULT_ENDPOINT : endpoint.strip().replaceAll("/+$", ""));
    return new HubClient(hub, new WebClient(hub, token));
  }

  /** Lists the files of a repository at a revision. */
  public HubSnapshot list(HubReference reference) throws IOException {
    String model = "/api/models/" + reference.repository();
    JsonNode info = read(address(model + "/revision/" + reference.revision().replace("/", "%2F")));
    String commit = info.path("sha").asText();
    List<HubFile> files = new ArrayList<>();
    for (JsonNode entry : read(address(model + "/tree/" + commit + "?recursive=true"))) {
      if (entry.path("type").asText().equals("file")) {
        String sha256 = entry.path("lfs").path("oid").asText();
        files.add(
            new HubFile(
                entry.path("path").asText(),
                entry.path("size").asLong(),
                sha256.isEmpty()
                    ? new Checksum(true, entry.path("oid").asText())
                    : Checksum.sha256(sha256)));
      }
    }
    return new HubSnapshot(
        reference.repository(),
        commit,
        tag(info, LICENCE_TAG),
        info.path("pipeline_tag").asText(),
        tag(info, ORIGINAL_TAG),
        files);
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

  private JsonNode read(URI address) throws IOException {
    HttpURLConnection connection = web.get(address, 0);
    int status = connection.getResponseCode();
    if (status != HttpURLConnection.HTTP_OK) {
      throw HubErrors.of(address, status);
    }
    try (InputStream in = connection.getInputStream()) {
      byte[] body = in.readNBytes(MAX_LISTING_BYTES);
      if (body.length == MAX_LISTING_BYTES) {
        throw new HubException(address + " answers with more than 16 MiB");
      }
      return json.readTree(body);
    }
  }

  /** Downloads a repository file into a folder under its own name and returns the path. */
  public Path fetch(HubSnapshot snapshot, HubFile file, Path folder, Progress progress)
      throws IOException {
    URI address =
        address("/" + snapshot.repository() + "/resolve/" + snapshot.commit() + "/" + file.path());
    return fetch(address, file.checksum(), folder, progress);
  }

  /** Fetches a file from any web server. */
  public Path fetch(URI address, Checksum checksum, Path folder, Progress progress)
      throws IOException {
    String path = address.getPath();
    Path target = folder.resolve(path.substring(path.lastIndexOf('/') + 1));
    Files.createDirectories(folder);
    new FileDownload(web, progress).fetch(address, target, checksum);
    return target;
  }

  private URI address(String path) throws HubException {
    try {
      return new URI(endpoint + path.replace(" ", "%20"));
    } catch (URISyntaxException e) {
      throw new HubException("'" + endpoint + path + "' is not a valid URL");
    }
  }
}
