// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.netty.util.NetUtil;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.engines.ollama.OllamaManifest.Layer;
import io.rhizome.node.engines.probe.ArrivingCopies;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A registry on loopback from which Ollama pulls one model. It exists only during that copy, and
 * its paths contain a random number, so other users of the machine cannot read from it.
 *
 * <p>Ollama asks for up to 16 parts of a layer at once. They wait in a queue, and the copy's thread
 * sends one after the other. Thread-safe.
 *
 * <p>Ollama pulls a model of tensors in another way. It reads each layer twice unless it is
 * redirected to another address, so the registry opens a second port. It also gives up a response
 * that stalls for 10 s, so such a response begins only when its turn has come.
 */
final class LoopbackRegistry implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final int MAX_WAITING = 256;
  private static final Pattern RANGE = Pattern.compile("bytes=(\\d{1,18})-(\\d{0,18})");

  private final OllamaManifest manifest;
  private final String repository;
  private final Server server;
  private volatile boolean asked;

  /** An empty element ends the wait of {@link #next}. */
  private final BlockingQueue<Optional<Part>> waiting = new LinkedBlockingQueue<>();

  /**
   * A response whose body is due.
   *
   * @param end the offset after the last byte
   * @param mayHangUp true if Ollama probably wants only the head
   * @param unsentHead the head, if it is due too
   */
  record Part(
      Layer layer,
      long start,
      long end,
      boolean mayHangUp,
      @Nullable ResponseHeaders unsentHead,
      HttpResponseWriter body) {}

  /** Starts the registry. Blocks until it listens. */
  LoopbackRegistry(OllamaManifest manifest, EventLoops loops) {
    this.manifest = manifest;
    this.repository = ArrivingCopies.PREFIX + loops.runtime().newId() + "/model";
    ServerBuilder builder =
        Server.builder()
            .http(new InetSocketAddress(NetUtil.LOCALHOST4, 0))
            .workerGroup(loops.group(), false)
            .bossGroupFactory(loops::acceptor)
            .startStopExecutor(loops.runtime().serialScheduler("registry for Ollama"))
            .meterRegistry(new CompositeMeterRegistry())
            .unloggedExceptionsReportInterval(Duration.ZERO)
            .requestTimeoutMillis(0)
            .maxNumConnections(MAX_WAITING)
            .service("/v2/" + repository + "/manifests/latest", (ctx, request) -> manifest())
            .service("/v2/" + repository + "/blobs/{digest}", this::layer);
    if (manifest.hasTensors()) {
      builder.http(new InetSocketAddress(NetUtil.LOCALHOST4, 0));
    }
    server = builder.build();
    server.start().join();
  }

  /** The name under which Ollama pulls the model. */
  String modelName() {
    return HOST + ":" + server.activeLocalPort() + "/" + repository + ":latest";
  }

  /** Returns whether Ollama has reached this registry. */
  boolean wasAsked() {
    return asked;
  }

  private HttpResponse manifest() {
    asked = true;
    return HttpResponse.of(
        HttpStatus.OK,
        MediaType.parse("application/vnd.docker.distribution.manifest.v2+json"),
        manifest.bytes().toByteArray());
  }

  private HttpResponse layer(ServiceRequestContext ctx, HttpRequest request) {
    Layer layer = manifest.layer(String.valueOf(ctx.pathParam("digest"))).orElse(null);
    if (layer == null) {
      return HttpResponse.of(HttpStatus.NOT_FOUND);
    }
    if (manifest.hasTensors() && ctx.query() == null) {
      return redirectToOtherPort(ctx);
    }
    Matcher range = RANGE.matcher(request.headers().get(HttpHeaderNames.RANGE, ""));
    boolean ranged = range.matches();
    long start = ranged ? Long.parseLong(range.group(1)) : 0;
    long end =
        ranged && !range.group(2).isEmpty() ? Long.parseLong(range.group(2)) + 1 : layer.bytes();
    if (start > end || end > layer.bytes()) {
      return HttpResponse.of(HttpStatus.REQUESTED_RANGE_NOT_SATISFIABLE);
    }
    if (waiting.size() >= MAX_WAITING) {
      return HttpResponse.of(HttpStatus.SERVICE_UNAVAILABLE);
    }
    // Ollama downloads from the Location of its first request, and fails if there is none.
    ResponseHeadersBuilder head =
        ResponseHeaders.builder(ranged ? HttpStatus.PARTIAL_CONTENT : HttpStatus.OK)
            .contentLength(end - start)
            .set(HttpHeaderNames.LOCATION, ctx.path());
    if (ranged) {
      head.set(
          HttpHeaderNames.CONTENT_RANGE, "bytes " + start + "-" + (end - 1) + "/" + layer.bytes());
    }
    HttpResponseWriter response = HttpResponse.streaming();
    if (ctx.method() == HttpMethod.HEAD) {
      response.write(head.build());
      response.close();
    } else if (manifest.hasTensors()) {
      waiting.add(Optional.of(new Part(layer, start, end, false, head.build(), response)));
    } else {
      response.write(head.build());
      waiting.add(Optional.of(new Part(layer, start, end, !ranged, null, response)));
    }
    return response;
  }

  private HttpResponse redirectToOtherPort(ServiceRequestContext ctx) {
    int other =
        server.activePorts().keySet().stream()
            .mapToInt(InetSocketAddress::getPort)
            .filter(port -> port != ctx.localAddress().getPort())
            .findFirst()
            .orElseThrow();
    return HttpResponse.ofRedirect("http://" + HOST + ":" + other + ctx.path() + "?redirected");
  }

  /** Blocks until Ollama asks for a part. Returns nothing after {@link #endRequests}. */
  Optional<Part> next() throws InterruptedException {
    return waiting.take();
  }

  void endRequests() {
    waiting.add(Optional.empty());
  }

  @Override
  public void close() {
    var _ = server.stop();
  }
}
