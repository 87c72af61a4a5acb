// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.MetadataUtils;
import io.rhizome.v1.AdminServiceGrpc;

/** Adds the viewer's API key to admin calls, and the client's to all others. */
record RoleKeys(String clientKey, String viewerKey) implements ClientInterceptor {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    boolean admin = AdminServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
    Metadata headers = new Metadata();
    headers.put(AUTHORIZATION, "Bearer " + (admin ? viewerKey : clientKey));
    return MetadataUtils.newAttachHeadersInterceptor(headers).interceptCall(method, options, next);
  }
}
