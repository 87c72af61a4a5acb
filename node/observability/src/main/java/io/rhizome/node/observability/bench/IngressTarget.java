// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ingress.Sender;
import io.rhizome.node.serving.ingress.StreamBody;
import io.rhizome.node.serving.response.EndedRequest;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.v1.RequestRecord;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of a test through the ingress, and drops their answers.
 *
 * @param model the name as a client would write it, with its version if it has one
 * @param avoided the holders that get no request
 */
record IngressTarget(
    Ingress ingress,
    String model,
    Caller caller,
    SortedSet<NodeId> avoided,
    Function<NodeId, String> names)
    implements BenchRun.Target {
  /** More chunks than an answer has, and few enough for each hop to add them up. */
  private static final int ALL_CHUNKS = 1 << 24;

  private static final int FIRST_ERROR_STATUS = 400;
  private static final int MAX_ERROR_BYTES = 300;

  @Override
  public Runnable send(Workload.Sample sample, Consumer<BenchRun.Outcome> onEnded) {
    Receiver receiver = new Receiver(onEnded);
    Sender sender = new Sender.Bench(caller, avoided, request -> receiver.request = request);
    if (sample.path().isEmpty()) {
      return ingress.infer(sender, sample.body(), 0, null, receiver)::cancel;
    }
    StreamHandle stream = ingress.serve(sender, new Body(model, sample), receiver);
    stream.request(ALL_CHUNKS);
    return stream::cancel;
  }

  private record Body(String model, Workload.Sample sample) implements StreamBody {
    @Override
    public boolean isLarge() {
      return sample.body().length > ParserThreads.SMALL_BYTES;
    }

    @Override
    public Name name() {
      return new Name(model, 0);
    }

    @Override
    public EngineRequest message() {
      return new EngineRequest(
          "POST", sample.path(), Map.of("content-type", sample.contentType()), sample.body());
    }
  }

  /** The ingress hands over the record of a request before its listener hears of the end. */
  private final class Receiver implements ResponseListener {
    private final Consumer<BenchRun.Outcome> onEnded;
    private volatile @Nullable EndedRequest request;
    private boolean isError;
    private String error = "";

    Receiver(Consumer<BenchRun.Outcome> onEnded) {
      this.onEnded = onEnded;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      isError = status >= FIRST_ERROR_STATUS;
    }

    @Override
    public void onChunk(byte[] bytes) {
      if (isError && error.isEmpty()) {
        error = excerptOf(bytes);
      }
    }

    @Override
    public void onCompleted() {
      end(Objects.requireNonNull(request).toRecord(names));
    }

    /** A request for which the node has no memory is refused before it has a record. */
    @Override
    public void onFailed(ServingError failure) {
      error = failure.message();
      EndedRequest known = request;
      end(
          known == null
              ? RequestRecord.newBuilder()
                  .setFailure(failure.code().name().toLowerCase(Locale.ROOT))
              : known.toRecord(names));
    }

    private void end(RequestRecord.Builder record) {
      onEnded.accept(new BenchRun.Outcome(record.build(), error));
    }
  }

  private static String excerptOf(byte[] body) {
    return new String(body, 0, Math.min(body.length, MAX_ERROR_BYTES), StandardCharsets.UTF_8);
  }
}
