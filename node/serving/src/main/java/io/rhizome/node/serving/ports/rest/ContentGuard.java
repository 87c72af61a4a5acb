// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Makes browsers treat every answer as data, except for the console's own files. Engines and peers
 * choose the bodies and types of many answers, and these share their origin with the console, where
 * a browser keeps an operator's sign-in.
 *
 * <p>The sandbox keeps an answer from running as a page. It does not keep a page from loading the
 * answer as a script or a style sheet, so such media types are replaced too. Bodies never change.
 */
public final class ContentGuard implements DecoratingHttpServiceFunction {
  private static final HttpHeaders HEADERS =
      HttpHeaders.of(
          HttpHeaderNames.CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'",
          HttpHeaderNames.X_CONTENT_TYPE_OPTIONS, "nosniff");

  /** The media types that browsers run or apply. They also accept a list, and use its last type. */
  private static final Pattern ACTIVE_TYPE =
      Pattern.compile(
          "(^|,)[^;,]*(html|xml|xsl|css|(java|ecma|j|live)script|x-mixed-replace)",
          Pattern.CASE_INSENSITIVE);

  /** Nearly all answers have one of these types, and so need no search. */
  private static final Set<String> USUAL_TYPES =
      Set.of(
          "application/json",
          "application/json; charset=utf-8",
          "application/x-ndjson",
          "text/event-stream",
          "text/event-stream; charset=utf-8");

  private ContentGuard() {}

  /** Guards all services of a server, and the decorators that were added earlier. */
  public static ServerBuilder addTo(ServerBuilder server) {
    return server.decorator(new ContentGuard());
  }

  @Override
  public HttpResponse serve(HttpService delegate, ServiceRequestContext ctx, HttpRequest request)
      throws Exception {
    if (ConsoleFiles.isOwnPath(ctx.path())) {
      return delegate.serve(ctx, request);
    }
    // These override a service's headers, and also apply to the error for an exception.
    ctx.mutateAdditionalResponseHeaders(headers -> headers.set(HEADERS));
    return delegate
        .serve(ctx, request)
        .mapHeaders(headers -> StreamHeaders.unbuffered(withPassiveType(headers)));
  }

  private static ResponseHeaders withPassiveType(ResponseHeaders headers) {
    for (String type : headers.getAll(HttpHeaderNames.CONTENT_TYPE)) {
      if (!USUAL_TYPES.contains(type) && ACTIVE_TYPE.matcher(type).find()) {
        return headers.toBuilder().contentType(MediaType.PLAIN_TEXT_UTF_8).build();
      }
    }
    return headers;
  }
}
