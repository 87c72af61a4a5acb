// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import com.google.common.primitives.Longs;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.protocol.MalformedException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A request for the HTTP API of an engine. Nodes pass it on without parsing the body.
 *
 * @param method such as {@code POST}
 * @param path with its query, such as {@code /v1/chat/completions}
 * @param headers that the engine needs, by their names in lower case
 * @param body the bytes of the client, except for the model's name, which the node of the engine
 *     replaces by the engine's own name
 */
@SuppressWarnings("ArrayRecordComponent") // Passed along once; never compared or hashed.
public record EngineRequest(String method, String path, Map<String, String> headers, byte[] body) {
  /**
   * The header that makes a node give the request to its engines, whatever it expects of them, and
   * with a larger context if need be.
   */
  public static final String INSIST = "rhizome-insist";

  /** The header with the milliseconds for which a request may wait for an engine's slot. */
  public static final String MAX_WAIT = "rhizome-max-wait";

  /** The value of {@link #INSIST} once no engine has read the whole prompt. */
  private static final String FULLY = "fully";

  /** The header with the salt of the tenant's prompt cache. The engine's node sets it. */
  public static final String CACHE_SALT = "rhizome-cache-salt";

  /** The query of a request for the rest of an answer. */
  public static final String CONTINUE_QUERY = "?_method=continue";

  private static final Pattern MODEL_IN_PATH =
      Pattern.compile(
          "(/v2/models/|/v1/models/(?=[^/?]+:predict))[^/?]+?((?::predict)?(?:[/?].*)?)");

  /** OpenAI's first API, which LocalAI still has, names the model in the path and in the body. */
  private static final Pattern ENGINE_IN_PATH = Pattern.compile("(/v1/engines/)[^/?]+(/.*)");

  public EngineRequest {
    headers = Map.copyOf(headers);
  }

  /**
   * Returns this request with another name of its model. The name stands in the path in the Open
   * Inference Protocol and else in the body; a request without a body has none.
   */
  public EngineRequest withModel(String name) throws MalformedException {
    if (body.length > 0 && EnginePaths.generatesText(this)) {
      return new EngineRequest(method, path, headers, bodyWithModel(name));
    }
    Matcher inPath = MODEL_IN_PATH.matcher(path);
    if (inPath.matches()) {
      return new EngineRequest(method, withName(inPath, name), headers, body);
    }
    Matcher inBoth = ENGINE_IN_PATH.matcher(path);
    return new EngineRequest(
        method,
        inBoth.matches() ? withName(inBoth, name) : path,
        headers,
        body.length == 0 ? body : bodyWithModel(name));
  }

  private byte[] bodyWithModel(String name) throws MalformedException {
    RequestBody fields = RequestBody.read(headers, body);
    return fields.model().equals(Optional.of(name)) ? body : fields.withModel(name);
  }

  /**
   * Returns this request for another round, after nodes {@linkplain ServingError#engineDeclined
   * declined} it. The first call makes it insist, the second insist fully.
   */
  public EngineRequest insisting() {
    Map<String, String> more = new HashMap<>(headers);
    more.put(INSIST, insists() ? FULLY : "true");
    return new EngineRequest(method, path, more, body);
  }

  /** Returns whether this asks for the rest of an answer. No engine gets it in this form. */
  public boolean continues() {
    return path.endsWith(CONTINUE_QUERY);
  }

  public boolean insists() {
    return headers.containsKey(INSIST);
  }

  /**
   * Returns whether no node may decline the request. An engine may then cut it, if its API does.
   */
  public boolean insistsFully() {
    return FULLY.equals(headers.get(INSIST));
  }

  /** Returns a request that another model answers if no slot becomes free in that time. */
  public EngineRequest withMaxWait(long nanos) {
    Map<String, String> more = new HashMap<>(headers);
    more.put(MAX_WAIT, Long.toString(TimeUnit.NANOSECONDS.toMillis(nanos)));
    return new EngineRequest(method, path, more, body);
  }

  /** Returns the time of {@link #withMaxWait}; {@link Long#MAX_VALUE} if there is none. */
  public long maxWaitNanos() {
    Long millis = Longs.tryParse(headers.getOrDefault(MAX_WAIT, ""));
    return millis == null ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /** The path without its query. */
  public String route() {
    int query = path.indexOf('?');
    return query < 0 ? path : path.substring(0, query);
  }

  /** Returns whether the body is too large to be parsed on an event loop. */
  public boolean isLarge() {
    return body.length > ParserThreads.SMALL_BYTES;
  }

  /** Returns whether an edit of a request left its body alone, and so took no memory. */
  @SuppressWarnings("ReferenceEquality") // Only the same instance counts.
  public boolean sharesBodyWith(EngineRequest other) {
    return body == other.body;
  }

  private static String withName(Matcher path, String name) {
    String encoded = URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    return path.group(1) + encoded + path.group(2);
  }
}
