// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.protocol.MalformedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Converts the messages of one conversation from Ollama's form to OpenAI's. */
final class ChatMessages {
  /** Bounds the search for the call that a result belongs to. */
  private static final int MAX_CALLS_PER_MESSAGE = 1024;

  private final ArrayNode converted = Fields.JSON.createArrayNode();

  /** The latest calls that have no result yet. Ollama's clients need not give calls an id. */
  private final List<Call> open = new ArrayList<>();

  private int ids;

  private record Call(String id, String name) {}

  ArrayNode converted() {
    return converted;
  }

  /** Adds a message of {@code /api/chat}. */
  void add(JsonNode message) throws MalformedException {
    Fields.foldNames(message);
    String role = Fields.text(message, "role").toLowerCase(Locale.ROOT);
    if (role.isEmpty()) {
      throw new MalformedException(
          "message %d of field 'messages' needs a 'role', such as user"
              .formatted(converted.size()));
    }
    ObjectNode out = add(role, Fields.text(message, "content"), Fields.array(message, "images"));
    String thinking = Fields.text(message, "thinking");
    if (!thinking.isEmpty()) {
      out.put("reasoning_content", thinking);
    }
    JsonNode calls = Fields.array(message, "tool_calls");
    if (!calls.isEmpty()) {
      addCalls(calls, out.putArray("tool_calls"));
    }
    if (role.equals("tool")) {
      out.put("tool_call_id", callOfResult(message));
    }
  }

  /** Adds a message with images in base64. */
  ObjectNode add(String role, String text, JsonNode images) throws MalformedException {
    ObjectNode out = converted.addObject().put("role", role);
    if (images.isEmpty()) {
      return out.put("content", text);
    }
    // Ollama, too, puts the images before the text.
    ArrayNode parts = out.putArray("content");
    for (JsonNode image : images) {
      if (!image.isTextual()) {
        throw new MalformedException("field 'images' must hold strings in base64");
      }
      parts
          .addObject()
          .put("type", "image_url")
          .putObject("image_url")
          .put("url", dataUrl(image.asText()));
    }
    if (!text.isEmpty()) {
      parts.addObject().put("type", "text").put("text", text);
    }
    return out;
  }

  /**
   * Tells the type from the first bytes. Always makes a data URL, so the engine fetches nothing.
   */
  private static String dataUrl(String base64) {
    String type =
        switch (base64.substring(0, Math.min(4, base64.length()))) {
          case "iVBO" -> "png";
          case "UklG" -> "webp";
          case "R0lG" -> "gif";
          default -> "jpeg";
        };
    return "data:image/" + type + ";base64," + base64.replace("\n", "").replace("\r", "");
  }

  private void addCalls(JsonNode calls, ArrayNode out) throws MalformedException {
    if (calls.size() > MAX_CALLS_PER_MESSAGE) {
      throw new MalformedException(
          "field 'tool_calls' has %d calls; send at most %d in a message"
              .formatted(calls.size(), MAX_CALLS_PER_MESSAGE));
    }
    open.clear();
    for (JsonNode call : calls) {
      Fields.foldNames(call);
      JsonNode function = Fields.get(call, "function", JsonNodeType.OBJECT);
      Fields.foldNames(function);
      JsonNode arguments = Fields.get(function, "arguments", JsonNodeType.OBJECT);
      String given = Fields.text(call, "id");
      Call made = new Call(given.isEmpty() ? newId() : given, Fields.text(function, "name"));
      open.add(made);
      out.addObject()
          .put("id", made.id())
          .put("type", "function")
          .putObject("function")
          .put("name", made.name())
          .put("arguments", arguments.isMissingNode() ? "{}" : arguments.toString());
    }
  }

  /** Finds the call that a result answers: by its id, else by the tool's name, else by order. */
  private String callOfResult(JsonNode result) throws MalformedException {
    String id = Fields.text(result, "tool_call_id");
    String name = Fields.text(result, "tool_name");
    Call answered =
        open.stream()
            .filter(call -> call.id().equals(id))
            .findFirst()
            .or(() -> open.stream().filter(call -> call.name().equals(name)).findFirst())
            .or(() -> open.stream().findFirst())
            .orElseGet(() -> new Call(id.isEmpty() ? newId() : id, name));
    open.remove(answered);
    return answered.id();
  }

  /** Mistral's templates take only ids of nine letters and digits. */
  private String newId() {
    return String.format(Locale.ROOT, "call%05d", ids++);
  }
}
