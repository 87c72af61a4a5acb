// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import static io.rhizome.node.models.Fakes.bytes;
import static io.rhizome.node.models.Fakes.signed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.PartialFile;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies a file of three chunks. The test runs the verifier's tasks on its own thread. */
class ChunkVerifierTest implements ChunkVerifier.Listener {
  private static final List<Chunk> CHUNKS =
      List.of(
          new Chunk(0, 2, digest("ab")),
          new Chunk(2, 2, digest("cd")),
          new Chunk(4, 2, digest("ef")));
  private static final ChunkIndex INDEX =
      new ChunkIndex(CHUNKS, List.of(digest("ab"), digest("abcd"), digest("abcdef")));

  @TempDir private Path directory;

  private final SignedManifest model = signed("letters", 1, "abcdef");
  private final Manifest.File file = model.manifest().files().get(0);
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final List<String> results = new ArrayList<>();
  private FileModelStore store;
  private PartialFile partial;

  @BeforeEach
  void openFile() throws IOException {
    store = FileModelStore.open(directory, encoded -> model.manifest(), 100, warning -> {});
    partial = store.resume(file);
  }

  @AfterEach
  void closeFile() throws IOException {
    partial.close();
  }

  @Test
  void verifiesChunksThatArriveInOrderInOnePass() throws Exception {
    ChunkVerifier verifier = start(INDEX, tasks::add);

    arrive(verifier, 0, "ab");
    arrive(verifier, 1, "cd");
    arrive(verifier, 2, "ef");

    assertThat(tasks).hasSize(1);
    runTasks();
    assertThat(results).containsExactly("0 sound", "1 sound", "2 sound");
    assertThatCommits(verifier);
  }

  @Test
  void verifiesTheChunksBehindAWrongOneWithoutWaitingForIt() throws Exception {
    ChunkVerifier verifier = start(INDEX, tasks::add);

    arrive(verifier, 0, "AB");
    arrive(verifier, 1, "cd");
    arrive(verifier, 2, "EF");
    runTasks();
    arrive(verifier, 0, "ab");
    arrive(verifier, 2, "ef");
    runTasks();

    assertThat(results).containsExactly("0 wrong", "1 sound", "2 wrong", "0 sound", "2 sound");
    assertThatCommits(verifier);
  }

  @Test
  void resumesADownloadWhoseIndexHasNoPrefixDigests() throws Exception {
    partial.writeRange(CHUNKS.get(0), 0, ByteBuffer.wrap(bytes("ab")));
    ChunkVerifier verifier = start(new ChunkIndex(CHUNKS), tasks::add);

    arrive(verifier, 1, "CD");
    arrive(verifier, 2, "ef");
    runTasks();
    arrive(verifier, 1, "cd");
    runTasks();

    assertThat(results).containsExactly("1 wrong", "2 sound", "1 sound");
    assertThatCommits(verifier);
  }

  @Test
  void reportsAFailureOfTheDiskAndStops() throws Exception {
    ChunkVerifier verifier = start(INDEX, tasks::add);
    arrive(verifier, 0, "ab");
    arrive(verifier, 1, "cd");

    partial.close();
    runTasks();

    assertThat(results).containsExactly("failure");
    assertThatIOException().isThrownBy(verifier::await);
  }

  @Test
  void reportsNoFailureOfTheDiskIfItsThreadsAreShutDown() throws Exception {
    ChunkVerifier verifier =
        start(
            INDEX,
            task -> {
              throw new RejectedExecutionException();
            });

    arrive(verifier, 0, "ab");
    verifier.await();

    assertThat(results).isEmpty();
  }

  @Test
  void aCancelledRequestDoesNotOverwriteAChunk() throws Exception {
    RangeWriter late = new RangeWriter(partial, CHUNKS.get(0), 0);
    late.cancel();
    arrive(start(INDEX, tasks::add), 0, "ab");

    late.write(ByteBuffer.wrap(bytes("AB")));

    runTasks();
    assertThat(results).containsExactly("0 sound");
  }

  @Override
  public void onVerified(int chunk, boolean matches) {
    results.add(chunk + (matches ? " sound" : " wrong"));
  }

  @Override
  public void onFailure(IOException failure) {
    results.add("failure");
  }

  private ChunkVerifier start(ChunkIndex index, Executor threads) throws IOException {
    return new ChunkVerifier(partial, index, partial.useIndex(index).chunks(), threads, this);
  }

  private void arrive(ChunkVerifier verifier, int chunk, String content) throws IOException {
    new RangeWriter(partial, CHUNKS.get(chunk), 0).write(ByteBuffer.wrap(bytes(content)));
    verifier.verify(chunk);
  }

  private void runTasks() {
    while (!tasks.isEmpty()) {
      tasks.remove().run();
    }
  }

  private void assertThatCommits(ChunkVerifier verifier) throws Exception {
    verifier.await();
    partial.commit();
    assertThat(store.chunk(file.digest(), new Chunk(0, 6, file.digest())))
        .isEqualTo(ByteBuffer.wrap(bytes("abcdef")));
  }

  private static Digest digest(String content) {
    return Digest.sha256(bytes(content));
  }
}
