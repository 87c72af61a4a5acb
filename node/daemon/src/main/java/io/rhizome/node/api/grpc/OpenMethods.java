// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.grpc;

import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.PolicyServiceGrpc;
import java.util.Map;
import java.util.Optional;

/**
 * The unauthenticated methods of the public gRPC port. Their message size limits are small because
 * anyone can call them.
 */
final class OpenMethods {
  private static final int QUERY_BYTES = 4 << 10;
  private static final int PROPOSAL_BYTES = 64 << 10;

  private static final String OLDER_REFLECTION =
      "grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo";

  private static final Map<String, Integer> MAX_BYTES =
      Map.of(
          HealthGrpc.getCheckMethod().getFullMethodName(),
          QUERY_BYTES,
          HealthGrpc.getWatchMethod().getFullMethodName(),
          QUERY_BYTES,
          ServerReflectionGrpc.getServerReflectionInfoMethod().getFullMethodName(),
          QUERY_BYTES,
          OLDER_REFLECTION,
          QUERY_BYTES,
          GRPCInferenceServiceGrpc.getServerLiveMethod().getFullMethodName(),
          QUERY_BYTES,
          GRPCInferenceServiceGrpc.getServerReadyMethod().getFullMethodName(),
          QUERY_BYTES,
          AdminServiceGrpc.getChallengeMethod().getFullMethodName(),
          QUERY_BYTES,
          // A proposal carries its own proof and needs no key.
          PolicyServiceGrpc.getProposeMethod().getFullMethodName(),
          PROPOSAL_BYTES);

  private OpenMethods() {}

  /** Returns a method's message size limit; empty if the method needs a key or a proof. */
  static Optional<Integer> maxBytes(String fullMethodName) {
    return Optional.ofNullable(MAX_BYTES.get(fullMethodName));
  }
}
