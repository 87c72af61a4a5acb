// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.rhizome.node.keys.Identity;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.release.Release;
import io.rhizome.v1.PushReleaseRequest;
import io.rhizome.v1.PushReleaseResponse;
import io.rhizome.v1.SignedManifest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/** Signs a release of Rhizome, and sends a node those of its files that the node lacks. */
public record ReleaseUpload(NodeClient client, Identity operator, UploadProgress progress) {
  private static final int CHUNK_BYTES = 128 << 10;

  /**
   * Returns the bytes that it sent, once the node has stored the release.
   *
   * @param files gives the file that has a content
   */
  public long send(Release release, Function<Digest, Path> files)
      throws IOException, StatusException, InterruptedException {
    Manifest manifest = release.toManifest();
    SignedManifest signed = ModelUpload.signed(manifest, operator);
    BlockingClientCall<PushReleaseRequest, PushReleaseResponse> call =
        client.releases(operator).pushRelease();
    try {
      // write() returns false if the node closed the call; read() then throws the status.
      call.write(PushReleaseRequest.newBuilder().setManifest(signed).build());
      PushReleaseResponse answer = call.read();
      if (answer == null) {
        throw new IOException("the node ended the call without an answer");
      }
      List<Manifest.File> missing =
          manifest.files().stream()
              .filter(file -> answer.getMissingFilesList().contains(file.name()))
              .toList();
      long sent = write(call, missing, files);
      var _ = call.read();
      return sent;
    } catch (IOException | InterruptedException | RuntimeException e) {
      call.cancel("the client stopped sending", e);
      throw e;
    }
  }

  private long write(
      BlockingClientCall<PushReleaseRequest, ?> call,
      List<Manifest.File> missing,
      Function<Digest, Path> files)
      throws IOException, StatusException, InterruptedException {
    long total = missing.stream().mapToLong(Manifest.File::bytes).sum();
    long sent = 0;
    for (Manifest.File file : missing) {
      try (InputStream in = Files.newInputStream(files.apply(file.digest()))) {
        for (byte[] chunk = in.readNBytes(CHUNK_BYTES);
            chunk.length > 0;
            chunk = in.readNBytes(CHUNK_BYTES)) {
          if (!call.write(
              PushReleaseRequest.newBuilder().setChunk(ByteString.copyFrom(chunk)).build())) {
            return sent;
          }
          sent += chunk.length;
          progress.sent(sent, total);
        }
      }
    }
    call.halfClose();
    return sent;
  }
}
