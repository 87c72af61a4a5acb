// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.grpc;

import io.grpc.MethodDescriptor;
import io.rhizome.node.access.Permission;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.EngineServiceGrpc;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.PlacementServiceGrpc;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.RolloutServiceGrpc;
import java.util.Optional;

/** Maps the methods of the public gRPC port to permissions. */
final class MethodPermissions {
  private MethodPermissions() {}

  /** Returns the required permission; empty for open and operator-only methods. */
  static Optional<Permission> of(MethodDescriptor<?, ?> method) {
    String name = String.valueOf(method.getBareMethodName());
    return switch (String.valueOf(method.getServiceName())) {
      case GRPCInferenceServiceGrpc.SERVICE_NAME -> ofInference(name);
      case AdminServiceGrpc.SERVICE_NAME ->
          switch (name) {
            case "Status", "ListNodes", "GetOverview", "ListModels", "ShowModel", "Explain" ->
                Optional.of(Permission.OBSERVE);
            default -> Optional.empty();
          };
      case EngineServiceGrpc.SERVICE_NAME ->
          name.equals("ListEngines") ? Optional.of(Permission.OBSERVE) : Optional.empty();
      case PlacementServiceGrpc.SERVICE_NAME ->
          name.equals("GetPlacement") ? Optional.of(Permission.OBSERVE) : Optional.empty();
      case RolloutServiceGrpc.SERVICE_NAME ->
          name.equals("ListRollouts") ? Optional.of(Permission.OBSERVE) : Optional.empty();
      case JobServiceGrpc.SERVICE_NAME -> Optional.of(Permission.INFER);
      case PolicyServiceGrpc.SERVICE_NAME ->
          switch (name) {
            case "PolicyStatus" -> Optional.of(Permission.OBSERVE);
            case "GetPolicy" -> Optional.of(Permission.READ_POLICY);
            default -> Optional.empty();
          };
      default -> Optional.empty();
    };
  }

  private static Optional<Permission> ofInference(String name) {
    return switch (name) {
      case "ServerLive", "ServerReady" -> Optional.empty();
      case "ServerMetadata",
          "ModelReady",
          "ModelMetadata",
          "ModelConfig",
          "ModelStatistics",
          "RepositoryIndex" ->
          Optional.of(Permission.MODELS);
      case "RepositoryModelLoad", "RepositoryModelUnload" -> Optional.of(Permission.CONTROL);
      default -> Optional.of(Permission.INFER);
    };
  }
}
