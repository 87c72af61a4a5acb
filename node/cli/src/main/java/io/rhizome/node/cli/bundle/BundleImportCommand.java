// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.bundle;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.options.NodeOption;
import io.rhizome.node.cli.options.VectorsOption;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.output.TransferDisplay;
import io.rhizome.node.models.bundles.format.BundleException;
import io.rhizome.v1.BundleServiceGrpc;
import io.rhizome.v1.ImportBundleRequest;
import io.rhizome.v1.ImportBundleResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome bundle import}: sends a bundle's file to a node. */
@Command(
    name = "import",
    description =
        "Take a bundle in at any node of its site, which passes it on to the others. Needs no key.")
final class BundleImportCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin NodeOption node = new NodeOption();

  @Mixin VectorsOption vectors = new VectorsOption();

  @Parameters(paramLabel = "FILE", description = "The bundle.")
  Path path = Path.of("");

  @Option(names = "--json", description = "Print JSON.")
  boolean json;

  @Override
  public Integer call() throws IOException, StatusException, InterruptedException {
    try (BundleFile file = new BundleFile(path)) {
      byte[] first = file.next();
      long totalBytes = file.begin(ByteBuffer.wrap(first)).head().fileBytes();
      try (NodeClient client = node.connect()) {
        print(send(client, file, first, totalBytes));
      }
      return 0;
    } catch (BundleException e) {
      throw BundleFile.refusal(path, e);
    }
  }

  /** A failure closes the connection, which makes the node discard what it has. */
  private ImportBundleResponse send(
      NodeClient client, BundleFile file, byte[] first, long totalBytes)
      throws IOException, StatusException, InterruptedException {
    BlockingClientCall<ImportBundleRequest, ImportBundleResponse> call =
        BundleServiceGrpc.newBlockingV2Stub(client.channel()).importBundle();
    TransferDisplay display = TransferDisplay.on(spec.commandLine().getErr(), "");
    long sentBytes = 0;
    byte[] piece = first;
    // write() returns false if the node has closed the call; read() then throws the status.
    while (piece.length > 0
        && call.write(
            ImportBundleRequest.newBuilder()
                .setChunk(UnsafeByteOperations.unsafeWrap(piece))
                .setReplaceVectors(vectors.replace)
                .build())) {
      sentBytes += piece.length;
      display.sent(sentBytes, totalBytes);
      piece = file.next();
    }
    if (piece.length == 0) {
      call.halfClose();
    }
    ImportBundleResponse answer = call.read();
    if (answer == null) {
      throw new IOException("the node ended the call without an answer");
    }
    return answer;
  }

  private void print(ImportBundleResponse answer) {
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(Json.document(Json.of(answer)));
      return;
    }
    for (ImportBundleResponse.Part part : answer.getPartsList()) {
      out.println(
          "%s %s: %s"
              .formatted(part.getTaken() ? "took" : "ignored", part.getName(), part.getDetail()));
    }
  }
}
