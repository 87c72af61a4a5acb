// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.JobInput;
import io.rhizome.client.calls.JobUpload;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.output.ProgressBar;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.JobSpec;
import io.rhizome.v1.SubmitJobRequest;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests uploads to a node that refuses a message with several items. */
class RefusedUploadTest {
  private static final String ITEM =
      "{\"inputs\":[{\"name\":\"x\",\"shape\":[1],\"datatype\":\"FP32\",\"data\":[1]}]}\n";
  private static final int ITEMS = 50;

  @TempDir Path dir;
  private final AtomicInteger uploads = new AtomicInteger();

  @Test
  void aNodeOfRelease06GetsTheItemsOneByOne() throws Exception {
    assertThat(upload("a message must have a spec or an item").getItems()).isEqualTo(ITEMS);
    assertThat(uploads).hasValue(2);
  }

  @Test
  void anyOtherRefusalIsReportedWithoutASecondUpload() {
    assertThatThrownBy(() -> upload("item 7 is invalid")).hasMessageContaining("item 7 is invalid");
    assertThat(uploads).hasValue(1);
  }

  private JobInfo upload(String refusal) throws Exception {
    Path file = Files.writeString(dir.resolve("in.jsonl"), ITEM.repeat(ITEMS));
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new JobServiceGrpc.JobServiceImplBase() {
                  @Override
                  public StreamObserver<SubmitJobRequest> submitJob(StreamObserver<JobInfo> out) {
                    uploads.incrementAndGet();
                    return new Receiver(out, refusal);
                  }
                })
            .build()
            .start();
    NodeAddress address = NodeAddress.parse("127.0.0.1:" + server.getPort());
    try (NodeClient client = new NodeClient(address, Credentials.NONE);
        JobInput input = new JobLines("in.jsonl", file, false)) {
      return new JobUpload(
              client,
              new ProgressBar(new PrintWriter(Writer.nullWriter()), false),
              new CallRetries(millis -> {}, line -> {}))
          .send(JobSpec.newBuilder().setId("a").setModel("digits").build(), input, true);
    } finally {
      server.shutdownNow();
    }
  }

  private static final class Receiver implements StreamObserver<SubmitJobRequest> {
    private final StreamObserver<JobInfo> out;
    private final String refusal;
    private int items;
    private boolean refused;

    Receiver(StreamObserver<JobInfo> out, String refusal) {
      this.out = out;
      this.refusal = refusal;
    }

    @Override
    public void onNext(SubmitJobRequest message) {
      items += message.hasItem() ? 1 : 0;
      if (message.hasItems() && !refused) {
        refused = true;
        out.onError(Status.INVALID_ARGUMENT.withDescription(refusal).asException());
      }
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {
      if (!refused) {
        out.onNext(JobInfo.newBuilder().setItems(items).build());
        out.onCompleted();
      }
    }
  }
}
