// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.error.ErrorResponse;
import java.io.IOException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The engine that keeps a response of the Responses API. It is written at the end of the response's
 * id, so that any node finds the engine without keeping state. An origin only steers a request: the
 * model's guards apply as if the client had named it.
 *
 * @param node the start of the id of the engine's node. A node with several engines for a model
 *     advertises only one of them.
 * @param engine the end of the digest that stands for the engine and its model, on any node
 * @param model the name by which the client asked for the model, which may be an alias
 */
public record ResponseOrigin(String node, String engine, String model) {
  /** The paths of a stored response. Group 1 is its id. */
  public static final Pattern PATH =
      Pattern.compile(
          "/v1/responses/(?!(?:compact|input_tokens|render)(?:\\?|\\z))([\\w-]+)(/cancel|/input_items)?(\\?.*)?");

  /** Keeps ids short enough for a path. */
  public static final int MAX_MODEL_BYTES = 192;

  private static final int TAG_LENGTH = 8;
  private static final int MAX_ID_LENGTH = 4096;
  private static final Pattern SUFFIX =
      Pattern.compile("_at([0-9a-f]{8})([0-9a-f]{8})([\\w-]{2,256})\\z");

  /** Returns the origin of what an engine at a node answers. */
  public static ResponseOrigin of(NodeId node, Residency engine, String model) {
    return new ResponseOrigin(tag(node), tag(engine), model);
  }

  /** Returns the origin that an id names; empty if the id is an engine's own. */
  public static Optional<ResponseOrigin> inId(String id) {
    Matcher suffix = SUFFIX.matcher(id);
    if (id.length() > MAX_ID_LENGTH || !suffix.find() || suffix.group(3).length() % 4 == 1) {
      return Optional.empty();
    }
    String model = new String(Base64.getUrlDecoder().decode(suffix.group(3)), UTF_8);
    return Optional.of(new ResponseOrigin(suffix.group(1), suffix.group(2), model));
  }

  /** Returns whether a path is one of a stored response. */
  public static boolean isStoredPath(String path) {
    return path.startsWith("/v1/responses/") && PATH.matcher(path).matches();
  }

  /** Returns the origin of the response that a path names. */
  public static Optional<ResponseOrigin> inPath(String path) {
    return isStoredPath(path) ? inId(PATH.matcher(path).replaceFirst("$1")) : Optional.empty();
  }

  /** Returns the origin of the response that a request names or continues. Reads the body. */
  public static Optional<ResponseOrigin> inRequest(EngineRequest request) {
    if (!request.path().startsWith("/v1/responses")) {
      return Optional.empty();
    }
    return inPath(request.path()).or(() -> inId(previousId(request.body())));
  }

  private static String previousId(byte[] body) {
    try (JsonParser parser = JsonRequestBody.SHORT_TEXTS.createParser(body)) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        if (parser.nextToken() == JsonToken.VALUE_STRING
            && parser.currentName().equals("previous_response_id")) {
          return parser.getText();
        }
        parser.skipChildren();
      }
      return "";
    } catch (IOException e) {
      return ""; // The engine says what it expects.
    }
  }

  /** Returns the answer to a request for a response that does not exist. */
  public static ErrorResponse notFound(String message) {
    ObjectNode body = JsonNodeFactory.instance.objectNode();
    body.putObject("error")
        .put("message", message)
        .put("type", "invalid_request_error")
        .put("code", "not_found")
        .put("param", "response_id");
    return new ErrorResponse(
        404, Map.of("content-type", "application/json"), body.toString().getBytes(UTF_8));
  }

  /** Returns an id without its origin. */
  public static String strip(String id) {
    return inId(id).isEmpty() ? id : SUFFIX.matcher(id).replaceFirst("");
  }

  /** Returns an engine's id with this origin. */
  public String appendTo(String id) {
    return id
        + "_at"
        + node
        + engine
        + Base64.getUrlEncoder().withoutPadding().encodeToString(model.getBytes(UTF_8));
  }

  /** Returns whether a usable member serves a model with this engine, as far as others can tell. */
  public boolean isAt(Member member, String meshName) {
    return member.status().usable()
        && member.state().models().stream()
            .filter(held -> held.model().equals(meshName) && held.state().isServed())
            .anyMatch(held -> tag(held).equals(engine) || tag(member.id()).equals(node));
  }

  private static String tag(NodeId id) {
    return HexFormat.of().formatHex(id.bytes(), 0, TAG_LENGTH / 2);
  }

  private static String tag(Residency held) {
    return held.manifest().substring(held.manifest().length() - TAG_LENGTH);
  }
}
