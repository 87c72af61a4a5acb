// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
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
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.jobs.site.OtherSites;
import io.rhizome.node.mesh.transport.BlockingClientStream;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.RelayRule;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The client of {@link JobExchangeService}. Finds a site's nodes by their label {@code site}. */
public final class GrpcOtherSites implements OtherSites {
  private static final Duration CALL_TIME = Duration.ofSeconds(5);

  /** The time that items or results may stand still, which includes a site's work on disk. */
  private static final Duration TRANSFER_TIME = Duration.ofMinutes(1);

  /** The number of nodes of a site that are tried in turn. */
  private static final int MAX_NODES_TRIED = 3;

  private final MeshChannels channels;
  private final Supplier<MembershipView> membership;
  private final Function<Job, List<Offer>> offers;
  private final Function<JobSpec, RelayRule> relayRules;
  private final JobRights rights;
  private final LongSupplier nanoClock;

  GrpcOtherSites(
      MeshChannels channels,
      Supplier<MembershipView> membership,
      Function<Job, List<Offer>> offers,
      Function<JobSpec, RelayRule> relayRules,
      JobRights rights,
      LongSupplier nanoClock) {
    this.channels = channels;
    this.membership = membership;
    this.offers = offers;
    this.relayRules = relayRules;
    this.rights = rights;
    this.nanoClock = nanoClock;
  }

  @Override
  public List<Offer> offers(Job job) {
    return offers.apply(job).stream()
        .filter(offer -> rights.checkSite(offer.site(), job.spec()).isEmpty())
        .toList();
  }

  @Override
  public boolean reaches(String site) {
    return membership.get().members().values().stream()
        .anyMatch(member -> member.status() == Member.Status.ALIVE && isOf(member, site));
  }

  @Override
  public boolean isMetered(String site) {
    return channels.links().isMetered(channels.links().traffic().site(), site);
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
  private <T> T callSite(String site, Lane lane, Call<T> call) throws IOException {
    List<Member> members =
        membership.get().members().values().stream()
            .filter(member -> isOf(member, site))
            .limit(MAX_NODES_TRIED)
            .toList();
    List<String> reasons = new ArrayList<>();
    int unknown = 0;
    for (Member member : members) {
      ManagedChannel channel = channels.to(member.id(), lane);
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

  private <R> R ask(String site, MethodDescriptor<HandedJob, R> method, JobId job)
      throws IOException {
    return callSite(
        site,
        Lane.CONTROL,
        node ->
            ClientCalls.blockingUnaryCall(node, method, PeerCalls.within(CALL_TIME), named(job)));
  }

  private CallOptions transferOf(JobSpec spec) {
    return PeerCalls.within(TRANSFER_TIME)
        .withOption(MeshChannels.RELAY_RULE, relayRules.apply(spec));
  }

  private static HandedJob named(JobId job) {
    return HandedJob.newBuilder().setId(job.text()).build();
  }

  @Override
  public void handOver(String site, Job job, Items items) throws IOException {
    Optional<String> denialReason = rights.checkSite(site, job.spec());
    if (denialReason.isPresent()) {
      throw new IOException(denialReason.get());
    }
    HandOverPart first =
        HandOverPart.newBuilder()
            .setJob(UnsafeByteOperations.unsafeWrap(SiteMessages.toBytes(job)))
            .build();
    var _ =
        callSite(
            site,
            Lane.BULK,
            node -> {
              BlockingClientStream<HandOverPart, HandOverResponse> sending =
                  new BlockingClientStream<>(nanoClock);
              var call = node.newCall(JobExchangeGrpc.getHandOverMethod(), transferOf(job.spec()));
              var unusedRequests = ClientCalls.asyncClientStreamingCall(call, sending);
              try {
                return sending.run(taker -> {
                  taker.accept(first);
                  items.forEach(item -> taker.accept(message(item)));
                });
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
      GetProgressResponse progress = ask(site, JobExchangeGrpc.getGetProgressMethod(), job);
      double cost = progress.getComputeCost();
      Usage used =
          progress.getRunNanos() >= 0 && cost >= 0 && Double.isFinite(cost)
              ? Usage.ofRuns(progress.getMeasuredItems(), progress.getRunNanos(), 0, cost, 0)
              : Usage.NONE;
      return Optional.of(new Progress(progress.getDone(), progress.getCancelled(), used));
    } catch (UnknownJobException e) {
      return Optional.empty();
    }
  }

  @Override
  public List<ItemResult> results(String site, JobId job, JobSpec spec, int first, int count)
      throws IOException {
    ReadPartsRequest request =
        ReadPartsRequest.newBuilder().setId(job.text()).setFirstItem(first).setItems(count).build();
    return callSite(
        site,
        Lane.BULK,
        node -> {
          List<ItemResult> results = new ArrayList<>();
          try {
            ClientCalls.blockingServerStreamingCall(
                    node, JobExchangeGrpc.getReadPartsMethod(), transferOf(spec), request)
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
      var _ = ask(site, JobExchangeGrpc.getGiveUpMethod(), job);
    } catch (UnknownJobException e) {
      // The job is already gone.
    }
  }
}
