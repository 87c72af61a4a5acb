// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.v1.EntryList;
import io.rhizome.v1.EntryNode;
import io.rhizome.v1.EntryServiceGrpc;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobRequest;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.ListEntriesRequest;
import io.rhizome.v1.ListEntriesResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A node's two public ports on loopback. It has one job, whose id is its site's name. */
final class FakeEntry implements AutoCloseable {
  final String site;
  volatile boolean refusesKeys;
  private final String address;
  private final Server grpc;
  private final com.linecorp.armeria.server.Server http;

  /** Answers an HTTP request. */
  interface Handler {
    HttpResponse answer(FakeEntry at, ServiceRequestContext ctx, AggregatedHttpRequest request);
  }

  /**
   * Opens the ports.
   *
   * @param dies says whether the node dies during a gRPC inference
   */
  FakeEntry(String site, Supplier<List<FakeEntry>> mesh, Handler handler, BooleanSupplier dies)
      throws IOException {
    this.site = site;
    http =
        com.linecorp.armeria.server.Server.builder()
            .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .requestTimeoutMillis(0)
            .maxRequestLength(0)
            .serviceUnder(
                "/",
                (ctx, request) ->
                    HttpResponse.of(
                        request.aggregate().thenApply(whole -> handler.answer(this, ctx, whole))))
            .build();
    http.start().join();
    grpc =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Entries(mesh))
            .addService(new Inference(dies))
            .addService(new Jobs())
            .build()
            .start();
    address = "127.0.0.1:" + grpc.getPort();
  }

  String address() {
    return address;
  }

  private EntryNode describe() {
    NodeId id = NodeId.ofPublicKey(site.getBytes(StandardCharsets.UTF_8));
    return EntryNode.newBuilder()
        .setId(ByteString.copyFrom(id.bytes()))
        .setAddress(address())
        .setSite(site)
        .build();
  }

  private final class Entries extends EntryServiceGrpc.EntryServiceImplBase {
    private final Supplier<List<FakeEntry>> mesh;

    Entries(Supplier<List<FakeEntry>> mesh) {
      this.mesh = mesh;
    }

    @Override
    public void listEntries(ListEntriesRequest request, StreamObserver<ListEntriesResponse> out) {
      if (refusesKeys) {
        out.onError(Status.UNAUTHENTICATED.withDescription("unknown key").asException());
        return;
      }
      ListEntriesResponse.Builder answer =
          ListEntriesResponse.newBuilder().setSite(site).setHttpPort(http.activeLocalPort());
      if (request.getWantsList()) {
        answer.setList(
            EntryList.newBuilder()
                .addAllNodes(mesh.get().stream().map(FakeEntry::describe).toList())
                .addUnrepeatableModels("ledger"));
      }
      out.onNext(answer.build());
      out.onCompleted();
    }
  }

  private final class Inference extends GRPCInferenceServiceGrpc.GRPCInferenceServiceImplBase {
    private final BooleanSupplier dies;

    Inference(BooleanSupplier dies) {
      this.dies = dies;
    }

    @Override
    public void modelInfer(ModelInferRequest request, StreamObserver<ModelInferResponse> out) {
      if (dies.getAsBoolean()) {
        grpc.shutdownNow();
        return;
      }
      out.onNext(ModelInferResponse.newBuilder().setId(site).build());
      out.onCompleted();
    }
  }

  private final class Jobs extends JobServiceGrpc.JobServiceImplBase {
    @Override
    public void getJob(JobRequest request, StreamObserver<JobInfo> out) {
      if (!request.getId().equals(site)) {
        out.onError(Status.NOT_FOUND.asException());
        return;
      }
      out.onNext(JobInfo.newBuilder().setId(site).build());
      out.onCompleted();
    }
  }

  @Override
  public void close() {
    grpc.shutdownNow();
    var _ = http.closeAsync();
  }
}
