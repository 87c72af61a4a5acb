// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.openai.TaskRequest;
import io.rhizome.node.serving.api.openai.TaskRoute;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.node.serving.response.PieceStream;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Writes the tensors of a model's response in the API of a {@link TaskRoute}. The JSON can be
 * several times their size, so a long one is written only as its client reads it.
 */
final class TaskResponse implements ResponseListener.Unary {
  /** A body from this many bytes, such as ten vectors of 384, is written within a millisecond. */
  private static final int SHORT_BYTES = 16 << 10;

  private final Executor blocking;
  private final RequestStats stats;
  private final ResponseListener client;
  private final TaskRequest task;
  private final InFlightBytes.Hold hold;

  /** Creates the listener, which counts the memory that the task keeps of its request. */
  TaskResponse(
      Ingress.Dependencies parts, RequestStats stats, TaskRequest task, ResponseListener client)
      throws RefusedException {
    this.blocking = parts.threads().blocking();
    this.stats = stats;
    this.client = client;
    this.task = task;
    this.hold = parts.serving().inFlightBytes().hold();
    RefusedException.reserveOrThrow(hold, task.keptBytes());
  }

  @Override
  public void onResponse(Response response) {
    try (response) {
      RefusedException.reserveOrThrow(hold, response.size());
      int memoryBytes = Ints.saturatedCast(hold.bytes());
      ModelInferResponse tensors = response.tensors();
      TaskRequest.Body body = task.answer(tensors);
      Map<String, String> headers = headers(tensors, body);
      InputStream pieces = inPieces(body, memoryBytes);
      if (memoryBytes <= SHORT_BYTES) {
        byte[] first = body.next();
        byte[] all = body.isComplete() ? first : Bytes.concat(first, pieces.readAllBytes());
        send(new Response(RawMessages.stream(all), headers, response.timing()));
      } else {
        Response unwritten = new Response(pieces, headers, response.timing());
        blocking.execute(() -> send(unwritten));
      }
    } catch (RefusedException | MalformedException | RejectedExecutionException e) {
      onFailed(ApiErrors.of(e));
    } catch (IOException e) {
      onFailed(Response.unreadable(e));
    }
  }

  private Map<String, String> headers(ModelInferResponse tensors, TaskRequest.Body body) {
    String servedBy =
        tensors
            .getParametersOrDefault(InferenceCodec.SERVED_BY, InferParameter.getDefaultInstance())
            .getStringParam();
    stats.setServedBy(servedBy);
    Map<String, String> headers = new HashMap<>();
    headers.put("content-type", body.contentType());
    headers.put(SERVED_BY, servedBy);
    AnsweringModel.of(tensors).forEachHeader(headers::put);
    Truncation.addHeader(tensors, headers::put);
    return headers;
  }

  private static InputStream inPieces(TaskRequest.Body body, int memoryBytes) {
    return new PieceStream(memoryBytes) {
      @Override
      protected byte @Nullable [] nextPiece() {
        return body.isComplete() ? null : body.next();
      }
    };
  }

  /** The receiver counts the memory from here on. */
  private void send(Response written) {
    hold.close();
    client.onResponse(written);
  }

  @Override
  public void onFailed(ServingError error) {
    hold.close();
    client.onFailed(error);
  }
}
