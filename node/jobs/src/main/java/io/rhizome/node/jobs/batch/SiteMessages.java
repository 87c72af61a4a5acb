// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.Member;
import io.rhizome.mesh.v1.GetPartResponse;
import io.rhizome.mesh.v1.JobStorePhase;
import io.rhizome.mesh.v1.SiteGroup;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.cluster.SitePeer;
import io.rhizome.node.jobs.cluster.StorePhase;
import io.rhizome.node.protocol.MalformedException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;

/** Converts jobs and peer reports to and from their messages. */
final class SiteMessages {
  private static final int MAX_PORT = 65_535;

  private static final String SITE = "site";

  private SiteMessages() {}

  /** Returns the member's label {@code site}, or an empty string. */
  static String site(Member member) {
    return member.state().labels().getOrDefault(SITE, "");
  }

  static byte[] toBytes(Job job) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    job.write(new DataOutputStream(bytes));
    return bytes.toByteArray();
  }

  /**
   * Decodes the output of {@link #toBytes}.
   *
   * @throws IllegalArgumentException if the job is invalid
   */
  static Job job(byte[] bytes) throws IOException {
    return Job.read(new DataInputStream(new ByteArrayInputStream(bytes)));
  }

  static GetPartResponse toMessage(SitePeer.Part part, long wallMillis) {
    GetPartResponse.Builder message =
        GetPartResponse.newBuilder()
            .setHost(part.store().getHostString())
            .setPort(part.store().getPort())
            .setPhase(toMessage(part.phase()))
            .setRevision(part.revision())
            .setSummary(part.summary())
            .setWallMillis(wallMillis);
    part.group()
        .ifPresent(group ->
            message.setGroup(
                SiteGroup.newBuilder()
                    .setLead(group.lead())
                    .setNodes(group.nodes())
                    .setWrites(group.writes())));
    return message.build();
  }

  private static JobStorePhase toMessage(StorePhase phase) {
    return switch (phase) {
      case OPEN -> JobStorePhase.JOB_STORE_PHASE_OPEN;
      case IDLE -> JobStorePhase.JOB_STORE_PHASE_IDLE;
      case FROZEN -> JobStorePhase.JOB_STORE_PHASE_FROZEN;
      case CLOSED -> JobStorePhase.JOB_STORE_PHASE_CLOSED;
    };
  }

  private static StorePhase phase(GetPartResponse message) {
    return switch (message.getPhase()) {
      case JOB_STORE_PHASE_OPEN, JOB_STORE_PHASE_UNSPECIFIED, UNRECOGNIZED -> StorePhase.OPEN;
      case JOB_STORE_PHASE_IDLE -> StorePhase.IDLE;
      case JOB_STORE_PHASE_FROZEN -> StorePhase.FROZEN;
      case JOB_STORE_PHASE_CLOSED -> StorePhase.CLOSED;
    };
  }

  static SitePeer.Part fromMessage(GetPartResponse message) throws MalformedException {
    if (message.getPort() < 1 || message.getPort() > MAX_PORT || message.getHost().isEmpty()) {
      throw new MalformedException(
          "invalid job store address " + message.getHost() + ":" + message.getPort());
    }
    SiteGroup group = message.getGroup();
    return new SitePeer.Part(
        InetSocketAddress.createUnresolved(message.getHost(), message.getPort()),
        phase(message),
        message.getRevision(),
        message.getSummary(),
        message.hasGroup()
            ? Optional.of(new SitePeer.Group(group.getLead(), group.getNodes(), group.getWrites()))
            : Optional.empty());
  }
}
