// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.batch;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.mesh.v1.GetProgressResponse;
import io.rhizome.mesh.v1.HandOverPart;
import io.rhizome.mesh.v1.HandOverResponse;
import io.rhizome.mesh.v1.HandedJob;
import io.rhizome.mesh.v1.JobExchangeGrpc;
import io.rhizome.mesh.v1.PartResult;
import io.rhizome.mesh.v1.ReadPartsRequest;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.site.OtherSites;
import io.rhizome.node.mesh.BlockingClientStream;
import io.rhizome.node.mesh.MeshChannels;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/** The client of {@link JobExchangeService}. Finds a site's nodes by their label {@code site}. */
public final class GrpcOtherSites implements OtherSites {
  private static final long CALL_SECONDS = 5;

  /** The base deadline for sending items or reading results. Transfer time is added. */
  private static final long LONG_SECONDS = 60;

  /** The assumed rate of a slow link between sites. */
  private static final long BYTES_PER_SECOND = 64 << 10;

  /** The number of nodes of a site that are tried in turn. */
  private static final int MAX_NODES_TRIED = 3;

  private final MeshChannels channels;
  private final Supplier<MembershipView> membership;
  private final Function<Job, List<Offer>> offers;

  public GrpcOtherSites(
      MeshChannels channels,
      Supplier<MembershipView> membership,
      Function<Job, List<Offer>> offers) {
    this.channels = channels;
    this.membership = membership;
    this.offers = offers;
  }

  @Override
  public List<Offer> offers(Job job) {
    return offers.apply(job);
  }

  @Override
  public boolean reaches(String site) {
    return membership.get().members().values().stream()
        .anyMatch(member -> member.status() == Member.Status.ALIVE && isOf(member, site));
  }

  private static boolean isOf(Member member, String site) {
    return member.status().usable() && site.equals(SiteMessages.site(member));
  }

  /** An RPC to one node. */
  private interface Call<T> {
    T of(ManagedChannel node) throws IOException;
  }

  /** Every node of the site that was asked reported the job as unknown. */
  private static final class UnknownJobException extends IOException {
    private static final long serialVersionUID = 1;

    UnknownJobException(String message) {
      super(message);
    }
  }

  /** Tries nodes of the site until one succeeds. A node that has just joined knows no jobs yet. */
  private <T> T callSite(String site, Call<T> call) throws IOException {
    List<Member> members =
        membership.get().members().values().stream()
            .filter(member -> isOf(member, site))
            .limit(MAX_NODES_TRIED)
            .toList();
    List<String> reasons = new ArrayList<>();
    int unknown = 0;
    for (Member member : members) {
      ManagedChannel channel = channels.to(member.id());
      try {
        if (channel != null) {
          return call.of(channel);
        }
      } catch (StatusRuntimeException e) {
        unknown += e.getStatus().getCode() == Status.Code.NOT_FOUND ? 1 : 0;
        reasons.add(e.getStatus().getCode() + ": " + e.getStatus().getDescription());
      } catch (IOException e) {
        reasons.add(e.getMessage());
      }
    }
    if (reasons.isEmpty()) {
      throw new IOException("no node of the site is reachable");
    }
    String all = String.join("; ", reasons);
    throw unknown == reasons.size() ? new UnknownJobException(all) : new IOException(all);
  }

  private static JobExchangeGrpc.JobExchangeBlockingStub stub(ManagedChannel node) {
    return JobExchangeGrpc.newBlockingStub(node).withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  private static long seconds(long bytes) {
    return LONG_SECONDS + bytes / BYTES_PER_SECOND;
  }

  private static HandedJob named(JobId job) {
    return HandedJob.newBuilder().setId(job.text()).build();
  }

  @Override
  public void handOver(String site, Job job, long bytes, Items items) throws IOException {
    long seconds = seconds(bytes);
    // The deadline covers all attempts.
    Deadline deadline = Deadline.after(seconds, TimeUnit.SECONDS);
    HandOverPart first =
        HandOverPart.newBuilder()
            .setJob(UnsafeByteOperations.unsafeWrap(SiteMessages.toBytes(job)))
            .build();
    var unused =
        callSite(
            site,
            node -> {
              BlockingClientStream<HandOverPart, HandOverResponse> sending =
                  new BlockingClientStream<>();
              JobExchangeGrpc.newStub(node).withDeadline(deadline).handOver(sending);
              try {
                return sending.run(
                    taker -> {
                      taker.accept(first);
                      items.forEach(item -> taker.accept(message(item)));
                    },
                    seconds);
              } catch (IOException e) {
                if (sending.mayBeDone()) {
                  return HandOverResponse.getDefaultInstance();
                }
                throw e;
              }
            });
  }

  private static HandOverPart message(byte[] item) {
    return HandOverPart.newBuilder().setItem(UnsafeByteOperations.unsafeWrap(item)).build();
  }

  @Override
  public Optional<Progress> progress(String site, JobId job) throws IOException {
    try {
      GetProgressResponse progress = callSite(site, node -> stub(node).getProgress(named(job)));
      return Optional.of(new Progress(progress.getDone(), progress.getCancelled()));
    } catch (UnknownJobException e) {
      return Optional.empty();
    }
  }

  @Override
  public List<ItemResult> results(String site, JobId job, int first, int count) throws IOException {
    ReadPartsRequest request =
        ReadPartsRequest.newBuilder().setId(job.text()).setFirstItem(first).setItems(count).build();
    Deadline deadline =
        Deadline.after(seconds(2 * JobExchangeService.PAGE_BYTES), TimeUnit.SECONDS);
    return callSite(
        site,
        node -> {
          List<ItemResult> results = new ArrayList<>();
          try {
            JobExchangeGrpc.newBlockingStub(node)
                .withDeadline(deadline)
                .readParts(request)
                .forEachRemaining(result -> results.add(result(result)));
          } catch (StatusRuntimeException e) {
            // Keep the results that arrived before the link failed.
            if (results.isEmpty()) {
              throw e;
            }
          }
          return results;
        });
  }

  private static ItemResult result(PartResult result) {
    return result.hasAnswer()
        ? new ItemResult(result.getItem(), ItemResult.Kind.ANSWER, result.getAnswer().toByteArray())
        : ItemResult.error(result.getItem(), result.getError());
  }

  @Override
  public void giveUp(String site, JobId job) throws IOException {
    try {
      var unused = callSite(site, node -> stub(node).giveUp(named(job)));
    } catch (UnknownJobException e) {
      // The job is already gone.
    }
  }
}
