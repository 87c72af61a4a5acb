// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import com.google.protobuf.ByteString;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.v1.PushModelRequest;
import io.rhizome.v1.PushModelResponse;
import io.rhizome.v1.SignedManifest;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;

/** Streams a signed model to a node with flow control. */
public final class ModelUpload {
  private static final int CHUNK_BYTES = 256 << 10;

  private final NodeClient client;
  private final Identity operator;
  private final UploadProgress progress;

  public ModelUpload(NodeClient client, Identity operator, UploadProgress progress) {
    this.progress = progress;
    this.client = client;
    this.operator = operator;
  }

  /** Reads all files and returns their sizes and digests. */
  public static List<Manifest.File> describe(SortedMap<String, Path> files) throws IOException {
    List<Manifest.File> described = new ArrayList<>();
    for (var entry : files.entrySet()) {
      MessageDigest sha256 = Digest.newSha256();
      long bytes;
      try (InputStream in = new DigestInputStream(Files.newInputStream(entry.getValue()), sha256)) {
        bytes = in.transferTo(OutputStream.nullOutputStream());
      }
      described.add(new Manifest.File(entry.getKey(), bytes, Digest.of(sha256.digest())));
    }
    return described;
  }

  /** Sends the manifest, then the files' bytes in its order; returns the node's answer. */
  public PushModelResponse send(Manifest manifest, List<Path> files)
      throws IOException, StatusException, InterruptedException {
    return send(manifest, files, false);
  }

  /** Sends a model that may give an embedder's name other vectors, if {@code replaceVectors}. */
  public PushModelResponse send(Manifest manifest, List<Path> files, boolean replaceVectors)
      throws IOException, StatusException, InterruptedException {
    BlockingClientCall<PushModelRequest, PushModelResponse> call =
        client.adminWithProof(operator).pushModel();
    try {
      write(call, manifest, files, replaceVectors);
    } catch (IOException | InterruptedException | RuntimeException e) {
      call.cancel("the client stopped sending", e);
      throw e;
    }
    PushModelResponse answer = call.read();
    if (answer == null) {
      throw new IOException("the node ended the call without an answer");
    }
    return answer;
  }

  private void write(
      BlockingClientCall<PushModelRequest, ?> call,
      Manifest manifest,
      List<Path> files,
      boolean replaceVectors)
      throws IOException, StatusException, InterruptedException {
    // write() returns false if the node closed the call; read() then throws the status.
    boolean open =
        call.write(
            PushModelRequest.newBuilder()
                .setManifest(signed(manifest, operator))
                .setReplaceVectors(replaceVectors)
                .build());
    long total = manifest.files().stream().mapToLong(Manifest.File::bytes).sum();
    long sent = 0;
    for (Path file : files) {
      try (InputStream in = Files.newInputStream(file)) {
        byte[] chunk = in.readNBytes(CHUNK_BYTES);
        while (open && chunk.length > 0) {
          ByteString bytes = ByteString.copyFrom(chunk);
          open = call.write(PushModelRequest.newBuilder().setChunk(bytes).build());
          sent += chunk.length;
          progress.sent(sent, total);
          chunk = in.readNBytes(CHUNK_BYTES);
        }
      }
    }
    if (open) {
      call.halfClose();
    }
  }

  static SignedManifest signed(Manifest manifest, Identity operator) {
    byte[] json = ManifestJson.encode(manifest);
    byte[] message = io.rhizome.store.SignedManifest.signedBytes(manifest, Digest.sha256(json));
    return SignedManifest.newBuilder()
        .setManifest(ByteString.copyFrom(json))
        .setSigner(ByteString.copyFrom(operator.nodeId().bytes()))
        .setSignature(ByteString.copyFrom(operator.sign(message)))
        .build();
  }
}
