// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.rhizome.node.protocol.NestedFields;
import io.rhizome.node.protocol.RawMessages;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Parses the requests of a service within bounds. Two bytes of protobuf can make an object of a
 * hundred, so a request's fields are counted before it is parsed. Methods that take encoded
 * requests are left as they are, and must set their own bounds.
 */
public final class BoundedMessages {
  /** Enough for a preview of the most placements that policy holds; a few megabytes if parsed. */
  static final int MAX_FIELDS = 32_768;

  /** Clients accept 8 KiB of trailers, and a byte of a description takes up to three there. */
  private static final int MAX_DESCRIPTION_BYTES = 2_000;

  /** Both ends of a longer description are kept, because the value at fault is between them. */
  private static final int KEPT_CHARS = 300;

  private BoundedMessages() {}

  /** Returns the service with bounded requests, and with errors that fit into trailers. */
  static ServerServiceDefinition of(ServerServiceDefinition service) {
    return replaceMethods(service, BoundedMessages::bound);
  }

  /** Returns a service with the same name and schema, whose methods may have other types. */
  public static ServerServiceDefinition replaceMethods(
      ServerServiceDefinition service, UnaryOperator<ServerMethodDefinition<?, ?>> replacement) {
    List<ServerMethodDefinition<?, ?>> methods =
        service.getMethods().stream().map(replacement).toList();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
            .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
    methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
    ServerServiceDefinition.Builder replaced = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(replaced::addMethod);
    return replaced.build();
  }

  /** Returns a method's descriptor for a handler that takes encoded requests. */
  public static <R> MethodDescriptor<byte[], R> withEncodedRequests(MethodDescriptor<?, R> method) {
    return method.toBuilder(
            RawMessages.MODEL_INFER.getRequestMarshaller(), method.getResponseMarshaller())
        .build();
  }

  @SuppressWarnings(
      "unchecked") // A call has no requests of its own, and Q is the prototype's type.
  private static <Q, R> ServerMethodDefinition<?, R> bound(ServerMethodDefinition<Q, R> method) {
    if (!(method.getMethodDescriptor().getRequestMarshaller()
            instanceof PrototypeMarshaller<Q> typed
        && typed.getMessagePrototype() instanceof Message prototype)) {
      return method;
    }
    return ServerMethodDefinition.create(
        withEncodedRequests(method.getMethodDescriptor()),
        (call, headers) -> {
          ServerCall<Q, R> shortening = new ShortErrors<>((ServerCall<Q, R>) call);
          ServerCall.Listener<Q> handler =
              method.getServerCallHandler().startCall(shortening, headers);
          return new ParsingListener(shortening, (ServerCall.Listener<Message>) handler, prototype);
        });
  }

  /** Parses a message; an {@link IOException} says why it is malformed or has too many fields. */
  private static Message parse(byte[] message, Message prototype) throws IOException {
    countFields(CodedInputStream.newInstance(message), prototype.getDescriptorForType(), 0);
    return prototype.getParserForType().parseFrom(message);
  }

  /** Adds the fields of a message to {@code before}. No message of the API contains itself. */
  private static int countFields(CodedInputStream in, Descriptor type, int before)
      throws IOException {
    int count = before;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      int wireType = WireFormat.getTagWireType(tag);
      count++;
      if (wireType == WireFormat.WIRETYPE_START_GROUP
          || wireType == WireFormat.WIRETYPE_END_GROUP) {
        throw new IOException("groups are not supported");
      } else if (field == null || wireType != WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        in.skipField(tag);
      } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
        int outerLimit = NestedFields.enter(in);
        count = countFields(in, field.getMessageType(), count);
        in.popLimit(outerLimit);
      } else {
        int length = in.readRawVarint32();
        in.skipRawBytes(length);
        count += field.isPackable() ? length : 0;
      }
      if (count > MAX_FIELDS) {
        throw new IOException("more than " + MAX_FIELDS + " fields and elements; send fewer");
      }
    }
    return count;
  }

  /** Shortens errors that quote a long value. */
  private static final class ShortErrors<Q, R> extends SimpleForwardingServerCall<Q, R> {
    ShortErrors(ServerCall<Q, R> call) {
      super(call);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      String text = status.getDescription();
      if (text == null || text.getBytes(StandardCharsets.UTF_8).length <= MAX_DESCRIPTION_BYTES) {
        super.close(status, trailers);
        return;
      }
      String ends =
          text.substring(0, KEPT_CHARS) + "..." + text.substring(text.length() - KEPT_CHARS);
      super.close(status.withDescription(ends), trailers);
    }
  }

  /** Parses each request, and ends the call at the first that is refused. */
  private static final class ParsingListener extends ServerCall.Listener<byte[]> {
    private final ServerCall<?, ?> call;
    private final ServerCall.Listener<Message> handler;
    private final Message prototype;
    private boolean refused;

    ParsingListener(
        ServerCall<?, ?> call, ServerCall.Listener<Message> handler, Message prototype) {
      this.call = call;
      this.handler = handler;
      this.prototype = prototype;
    }

    @Override
    public void onMessage(byte[] message) {
      if (refused) {
        return;
      }
      try {
        handler.onMessage(parse(message, prototype));
      } catch (IOException e) {
        refused = true;
        String why = prototype.getDescriptorForType().getName() + ": " + e.getMessage();
        call.close(Status.INVALID_ARGUMENT.withDescription(why), new Metadata());
      }
    }

    @Override
    public void onHalfClose() {
      if (!refused) {
        handler.onHalfClose();
      }
    }

    @Override
    public void onReady() {
      handler.onReady();
    }

    @Override
    public void onCancel() {
      handler.onCancel();
    }

    @Override
    public void onComplete() {
      handler.onComplete();
    }
  }
}
