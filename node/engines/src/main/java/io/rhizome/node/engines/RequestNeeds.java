// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.engine.JsonRequestBody;
import java.io.IOException;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The abilities that a model must have for a request.
 *
 * @param tokens that the prompt has at least; an estimate that errs on the low side
 * @param images whether there are images in it
 * @param tools whether the model may call tools
 */
record RequestNeeds(long tokens, boolean images, boolean tools) {
  /** The needs of a request that runs no model, such as a count of tokens. */
  static final RequestNeeds NONE = new RequestNeeds(0, false, false);

  /** Words of English have about four and a half characters a token, other texts fewer. */
  private static final int MAX_CHARACTERS_PER_TOKEN = 6;

  /** Deeper values are ignored, which bounds the work per value. */
  private static final int MAX_DEPTH = 10;

  /**
   * Values are ignored once their JSON pointers add up to this length, which bounds the work per
   * body.
   */
  private static final int MAX_POINTER_CHARACTERS = 1 << 20;

  /** The JSON pointers of images in Ollama's API. */
  private static final Pattern IMAGE_DATA = Pattern.compile("(/messages/\\d+)?/images/\\d+");

  /** The types of message parts in OpenAI's and Anthropic's APIs. */
  private static final Pattern PART_TYPE =
      Pattern.compile("/(messages|input)/\\d+(/content/\\d+)+/type");

  /** Texts of a batch, each of which has the whole context to itself. */
  private static final Pattern SEPARATE_TEXT =
      Pattern.compile("/(input|prompt|documents|texts)/\\d+(/text)?");

  private static final Set<String> IMAGE_TYPES = Set.of("image", "image_url", "input_image");

  private static final int MAX_TYPE_LENGTH = 64;

  /** Fields whose text is data, not a part of the prompt. */
  private static final Pattern DATA =
      Pattern.compile(".*/(url|image_url|images/\\d+|data|file_data)");

  /** Reads what the JSON body of a request needs; a body that cannot be read needs nothing. */
  static RequestNeeds of(byte[] body) {
    long characters = 0;
    long longest = 0;
    int pointerCharacters = 0;
    boolean images = false;
    boolean tools = false;
    boolean ownContext = false;
    try (JsonParser parser = JsonRequestBody.JSON.createParser(body)) {
      for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
        if (token == JsonToken.FIELD_NAME) {
          ownContext |= parser.currentName().equals("num_ctx");
        } else if (token == JsonToken.VALUE_STRING) {
          if (parser.getParsingContext().getNestingDepth() > MAX_DEPTH
              || pointerCharacters > MAX_POINTER_CHARACTERS) {
            continue;
          }
          String path = parser.getParsingContext().pathAsPointer().toString();
          pointerCharacters += path.length();
          int length = characters(body, parser);
          tools |= path.startsWith("/tools/");
          images |=
              IMAGE_DATA.matcher(path).matches()
                  || (PART_TYPE.matcher(path).matches()
                      && length <= MAX_TYPE_LENGTH
                      && IMAGE_TYPES.contains(parser.getText()));
          if (SEPARATE_TEXT.matcher(path).matches()) {
            longest = Math.max(longest, length);
          } else if (!DATA.matcher(path).matches()) {
            characters += length;
          }
        }
      }
    } catch (IOException e) {
      // The engine says what it expects.
    }
    // Ollama gives a request the context that it asks for.
    long tokens = ownContext ? 0 : (characters + longest) / MAX_CHARACTERS_PER_TOKEN;
    return new RequestNeeds(tokens, images, tools);
  }

  /** Counts the characters of the parser's string, which the parser could do only in a copy. */
  private static int characters(byte[] body, JsonParser parser) {
    int count = 0;
    int at = (int) parser.currentTokenLocation().getByteOffset() + 1;
    // A body that is not in UTF-8 has no offsets, and counts as short.
    while (at > 0 && at < body.length && body[at] != '"') {
      // The later bytes of a character in UTF-8 begin with the bits 10.
      count += (body[at] & 0xc0) == 0x80 ? 0 : 1;
      at += body[at] != '\\' ? 1 : at + 1 < body.length && body[at + 1] == 'u' ? 6 : 2;
    }
    return count;
  }

  /** The reason why a model cannot take such a request; empty if it can, as far as is known. */
  String denialReason(EngineModel model) {
    if (model.contextTokens() > 0 && tokens > model.contextTokens()) {
      return "its context has %d tokens, and the prompt about %d"
          .formatted(model.contextTokens(), tokens);
    }
    if (images && !model.images()) {
      return "it takes no images";
    }
    return tools && !model.tools() ? "it cannot use tools" : "";
  }
}
