// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol.previous;

import com.google.protobuf.ByteString;
import io.rhizome.mesh.v1.FarMember;
import io.rhizome.mesh.v1.FindVotersRequest;
import io.rhizome.mesh.v1.FollowPolicyRequest;
import io.rhizome.mesh.v1.GetMeshKeyResponse;
import io.rhizome.mesh.v1.JoinRequest;
import io.rhizome.mesh.v1.JoinResponse;
import io.rhizome.v1.PolicyStatusResponse;

/** Begins messages with the fields that only release 0.6 reads. */
public final class PreviousMessages {
  private static final int MESH_KEY_BYTES = 32;

  private PreviousMessages() {}

  /** Without these fields, a seed sends the enrollments of all nodes, and no origins. */
  public static JoinRequest.Builder joinRequest() {
    return JoinRequest.newBuilder().setTakesOrigins(true).setTakesNoFarNodes(true);
  }

  /** Without this field, a joiner lets the clients of a reverse proxy in without keys. */
  public static JoinResponse.Builder joinResponse() {
    return JoinResponse.newBuilder().setProxiedNeedKeys(true);
  }

  /** Has the fields of {@link #joinRequest}. */
  public static FindVotersRequest.Builder findVotersRequest() {
    return FindVotersRequest.newBuilder().setTakesOrigins(true).setTakesNoFarNodes(true);
  }

  /**
   * Without these fields, a voter sends no origins, and a leaf gets the enrollments of all nodes.
   */
  public static FollowPolicyRequest.Builder followPolicyRequest() {
    return FollowPolicyRequest.newBuilder().setTakesOrigins(true).setTakesNoFarNodes(true);
  }

  /** Without this field, a leaf reports the member as outdated. */
  public static FarMember.Builder farMember() {
    return FarMember.newBuilder().setRanksDuties(true);
  }

  /** Without this field, the command refuses a handover and a recovery from a newer copy. */
  public static PolicyStatusResponse.Builder policyStatusResponse() {
    return PolicyStatusResponse.newBuilder().setTakesHandovers(true);
  }

  /** A node warns of a key of another length. It never uses this one, which has no version. */
  public static GetMeshKeyResponse meshKeyResponse() {
    return GetMeshKeyResponse.newBuilder()
        .setKey(ByteString.copyFrom(new byte[MESH_KEY_BYTES]))
        .build();
  }
}
