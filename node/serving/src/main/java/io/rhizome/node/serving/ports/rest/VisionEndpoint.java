// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.ClientCredentials;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.ingress.IngressBody;
import io.rhizome.node.serving.ingress.TensorBody;
import io.rhizome.node.serving.response.DeferredCall;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Serves DeepStack's {@code POST /v1/vision/detection}, which video recorders such as Frigate use.
 * Takes a form with an image and returns objects with bounding boxes in pixels. Uses the model
 * {@value #MODEL}, or the one in the path {@code /v1/vision/custom/MODEL}.
 *
 * <p>This API has its key in the body. Until a key is checked, the body counts against the small
 * budget of {@link RestGuard#unknownCallers}.
 */
final class VisionEndpoint implements HttpService {
  /** The name or alias of the default detection model. */
  private static final String MODEL = "detection";

  private final RestGuard guard;
  private final InferEndpoint.Dependencies parts;

  VisionEndpoint(RestGuard guard, InferEndpoint.Dependencies parts) {
    this.guard = guard;
    this.parts = parts;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest http) {
    return new Detection(ctx, http.headers()).start(http);
  }

  /** A camera's request for detections. */
  private final class Detection implements BodyReader.KeyInBody {
    private final ServiceRequestContext ctx;
    private final RequestHeaders headers;
    private final String contentType;
    private final PortTimer timer = parts.startTimer();
    private final DetectionResponse reply = new DetectionResponse(timer);
    private final DeferredCall call = new DeferredCall();

    Detection(ServiceRequestContext ctx, RequestHeaders headers) {
      this.ctx = ctx;
      this.headers = headers;
      this.contentType = headers.get(HttpHeaderNames.CONTENT_TYPE, "");
    }

    HttpResponse start(HttpRequest http) {
      CompletableFuture<BodyReader.Body> body =
          isAllowedByHeaders()
              ? parts.read(ctx, http)
              : BodyReader.readUntilKnown(
                  ctx,
                  http,
                  guard.unknownCallers(),
                  parts.serving().inFlightBytes(),
                  parts.body(),
                  this);
      var _ = body.whenComplete(this::received);
      return DisconnectWatcher.cancelling(reply.response, call);
    }

    private boolean isAllowedByHeaders() {
      try {
        guard.credentials(ctx, headers).require(Permission.INFER);
        return true;
      } catch (AccessException theFormMayHaveAKey) {
        return false;
      }
    }

    @Override
    public boolean isKnown(byte[] start, int length) throws AccessException {
      String key = CameraForm.keyAtStart(contentType, start, length);
      if (!key.isEmpty()) {
        guard.credentials(ctx, key).require(Permission.INFER);
      }
      return !key.isEmpty();
    }

    private void received(BodyReader.@Nullable Body body, @Nullable Throwable failure) {
      timer.onBodyReceived();
      if (body == null) {
        reply.onFailed(parts.refuseBody(ctx, Objects.requireNonNull(failure)));
        return;
      }
      ctx.clearRequestTimeout();
      try {
        parts.threads().execute(body.isLarge(), () -> detect(body));
      } catch (RejectedExecutionException e) {
        refuse(body, e);
      }
    }

    private void detect(BodyReader.Body body) {
      try {
        CameraForm form = CameraForm.read(contentType, body.bytes());
        ClientCredentials credentials =
            form.key().isEmpty()
                ? guard.credentials(ctx, headers)
                : guard.credentials(ctx, form.key());
        ServingError overloaded =
            OverloadGuard.refusal(parts.ingress(), ctx, credentials.require(Permission.INFER));
        if (overloaded != null) {
          throw new RefusedException(overloaded);
        }
        reply.selectFor(form);
        IngressBody.Name name =
            new IngressBody.Name(ctx.pathParams().getOrDefault("model", MODEL), 0);
        call.set(
            parts
                .ingress()
                .serve(
                    parts.sender(credentials, ctx),
                    new Image(name, form.image(), body, parts.body()),
                    reply));
      } catch (MalformedException | AccessException | RefusedException | RuntimeException e) {
        refuse(body, e);
      }
    }

    private void refuse(BodyReader.Body body, Exception failure) {
      body.release();
      reply.onFailed(parts.errors().errorOf(failure));
    }
  }

  /** The image of a form, as the only input of a model. */
  private record Image(Name name, @Nullable ByteBuffer file, BodyReader.Body body, SizeLimit limit)
      implements TensorBody {
    @Override
    public boolean isLarge() {
      return false;
    }

    @Override
    public boolean needsMetadata() {
      return file != null;
    }

    @Override
    public TensorMessage read(Target target, ModelMetadataResponse model)
        throws MalformedException, RefusedException {
      if (file == null) {
        throw new MalformedException("the form has no field 'image'");
      }
      return TensorBody.forTarget(
          MediaBody.read(model, file).request(), target, limit.bytes(), body.hold());
    }

    @Override
    public void release() {
      body.release();
    }
  }
}
