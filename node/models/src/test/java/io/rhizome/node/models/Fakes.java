// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.client.Responses;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.Executor.Inference;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.GpuRoom;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.models.download.ChunkRange;
import io.rhizome.node.models.download.ModelPorts;
import io.rhizome.node.models.download.PeerDirectory;
import io.rhizome.node.models.download.ReleaseHolders;
import io.rhizome.node.models.download.SwarmCalls;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.BlobWriter;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.StoredChunk;
import io.rhizome.store.TensorSpec;
import io.rhizome.store.release.Release;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.swarm.Holdings;
import io.rhizome.store.swarm.Offer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Stand-ins for the rest of a node. */
public final class Fakes {
  private static final byte[] OPERATOR = new byte[32];
  private static final byte[] STRANGER = new byte[32];

  static {
    Arrays.fill(OPERATOR, (byte) 1);
    Arrays.fill(STRANGER, (byte) 2);
  }

  private Fakes() {}

  public static NodeId node(int number) {
    byte[] bytes = new byte[NodeId.BYTES];
    bytes[0] = (byte) number;
    return NodeId.of(bytes);
  }

  public static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  public static boolean trusted(byte[] signer, byte[] message, byte[] signature) {
    return Arrays.equals(signer, OPERATOR);
  }

  public static SignedManifest signed(String name, long version, String... contents) {
    return model(OPERATOR, name, version, contents);
  }

  /** Opens the models of a node to which version 1 of a model was pushed. */
  public static Models pushed(Path directory, String name) throws Exception {
    Models models =
        Models.open(
            StateDirectory.open(directory),
            ModelsConfig.DEFAULT,
            new ModelPorts(
                new Engine(),
                new Source(),
                Fakes::trusted,
                new Membership()::view,
                FarMembers.none(),
                held -> {},
                () -> false,
                NodeRuntime.system()));
    SignedManifest manifest = signed(name, 1, "weights");
    BlobWriter writer = models.stage(manifest, manifest.manifest().files().get(0));
    writer.write(ByteBuffer.wrap(bytes("weights")));
    done(models.importModel(manifest, List.of(writer)));
    return models;
  }

  static SignedManifest signedByAStranger(String name, long version, String... contents) {
    return model(STRANGER, name, version, contents);
  }

  /** A model of files {@code file0}, {@code file1} ... with these contents. */
  private static SignedManifest model(
      byte[] signer, String name, long version, String... contents) {
    List<Manifest.File> files = new ArrayList<>();
    for (String content : contents) {
      byte[] bytes = bytes(content);
      files.add(new Manifest.File("file" + files.size(), bytes.length, Digest.sha256(bytes)));
    }
    List<TensorSpec> tensors = List.of(TensorSpec.parse("x:FP32[-1]"));
    Manifest manifest =
        new Manifest(name, version, "echo", files, tensors, tensors, new TreeMap<>());
    return new SignedManifest(manifest, ManifestJson.encode(manifest), signer, new byte[70]);
  }

  static SignedManifest signed(Release release, boolean byOperator) {
    Manifest manifest = release.toManifest();
    return new SignedManifest(
        manifest, ManifestJson.encode(manifest), byOperator ? OPERATOR : STRANGER, new byte[70]);
  }

  public static <T> T done(CompletableFuture<T> future)
      throws ExecutionException, InterruptedException, TimeoutException {
    return future.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
  }

  public static ModelException failure(CompletableFuture<?> future) {
    try {
      throw new AssertionError("succeeded with " + done(future));
    } catch (ExecutionException e) {
      assertThat(e.getCause()).isInstanceOf(ModelException.class);
      return (ModelException) Objects.requireNonNull(e.getCause());
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  /** A membership of node 0, this node, and peers. */
  public static final class Membership {
    private final SortedMap<NodeId, Member> members = new TreeMap<>();
    private int quietViews = -1;
    private Runnable event = () -> {};

    public Membership() {
      put(0, Member.Status.ALIVE, 0);
    }

    /** Adds a peer that holds the models. Lower numbers are nearer. */
    public Membership holder(int number, SignedManifest... held) {
      return put(number, Member.Status.ALIVE, number, held);
    }

    /** Adds a peer that serves a model. */
    Membership server(int number, SignedManifest held) {
      return put(number, Member.Status.ALIVE, number, Residency.State.READY, held);
    }

    /** Adds a peer that stores a release of Rhizome. */
    Membership releaseHolder(int number, SignedManifest release) {
      Member peer = Objects.requireNonNull(holder(number).members.get(node(number)));
      SortedMap<String, String> labels =
          new TreeMap<>(Map.of(ReleaseHolders.LABEL, ReleaseHolders.encode(List.of(release.id()))));
      members.put(peer.id(), peer.withState(peer.state().withLabels(labels)));
      return this;
    }

    Membership dead(int number, SignedManifest... held) {
      return put(number, Member.Status.DEAD, number, held);
    }

    /** Runs {@code then} after the view has been read {@code views} times. */
    Membership afterViews(int views, Runnable then) {
      quietViews = views;
      event = then;
      return this;
    }

    public MembershipView view() {
      if (quietViews-- == 0) {
        event.run();
      }
      return new MembershipView(node(0), 1, members);
    }

    private Membership put(
        int number, Member.Status status, long rttNanos, SignedManifest... held) {
      return put(number, status, rttNanos, Residency.State.STORED, held);
    }

    private Membership put(
        int number,
        Member.Status status,
        long rttNanos,
        Residency.State heldAs,
        SignedManifest... held) {
      List<Residency> models =
          Arrays.stream(held)
              .map(m ->
                  new Residency(
                      m.manifest().name(), m.manifest().version(), m.id().toString(), heldAs))
              .toList();
      Endpoint address = new Endpoint("127.0.0.1", 1);
      NodeState state = new NodeState(address, address, new TreeMap<>(), models);
      members.put(node(number), new Member(node(number), status, 1, state, rttNanos));
      return this;
    }
  }

  /** Fake peers that return correct or corrupted data. */
  public static final class Source implements SwarmCalls {
    private static final int CHUNK_BYTES = 3;

    public final List<String> asked = Collections.synchronizedList(new ArrayList<>());
    private final SortedMap<NodeId, SortedMap<Digest, SignedManifest>> manifests =
        new ConcurrentSkipListMap<>();
    private final SortedMap<NodeId, SortedMap<Digest, byte[]>> files =
        new ConcurrentSkipListMap<>();
    private final SortedSet<NodeId> flipping = new ConcurrentSkipListSet<>();
    private volatile BiPredicate<NodeId, Chunk> silent = (peer, chunk) -> false;

    Source manifest(int node, Digest id, SignedManifest answer) {
      manifests.computeIfAbsent(node(node), n -> new ConcurrentSkipListMap<>()).put(id, answer);
      return this;
    }

    public Source file(int node, Digest digest, String answer) {
      files
          .computeIfAbsent(node(node), n -> new ConcurrentSkipListMap<>())
          .put(digest, bytes(answer));
      return this;
    }

    /** An honest holder of that model. */
    public Source holder(int node, SignedManifest model, String... contents) {
      manifest(node, model.id(), model);
      for (String content : contents) {
        file(node, Digest.sha256(bytes(content)), content);
      }
      return this;
    }

    @Override
    public CompletableFuture<SignedManifest> manifest(NodeId holder, Digest id, Runnable onBytes) {
      asked.add("manifest from " + holder.bytes()[0]);
      SignedManifest answer = manifests.getOrDefault(holder, new TreeMap<>()).get(id);
      return answer == null
          ? refuse("no such manifest")
          : CompletableFuture.completedFuture(answer);
    }

    /** A peer whose index is right and whose chunks each have one bit flipped. */
    public Source flipping(int node) {
      flipping.add(node(node));
      return this;
    }

    @Override
    public CompletableFuture<ChunkIndex> index(
        NodeId holder, Manifest.File file, Runnable onBytes) {
      asked.add("index of " + file.name() + " from " + holder.bytes()[0]);
      byte[] content = files.getOrDefault(holder, new TreeMap<>()).get(file.digest());
      if (content == null || content.length != file.bytes()) {
        return refuse("no such file");
      }
      List<Chunk> chunks = new ArrayList<>();
      List<Digest> prefixes = new ArrayList<>();
      for (int at = 0; at < content.length; at += CHUNK_BYTES) {
        int length = Math.min(CHUNK_BYTES, content.length - at);
        chunks.add(new Chunk(at, length, Digest.sha256(ByteBuffer.wrap(content, at, length))));
        prefixes.add(Digest.sha256(ByteBuffer.wrap(content, 0, at + length)));
      }
      return CompletableFuture.completedFuture(new ChunkIndex(chunks, prefixes));
    }

    @Override
    public CompletableFuture<Offer> exchange(
        NodeId peer, Digest file, Holdings holdings, boolean insists, PeerDirectory directory) {
      return CompletableFuture.completedFuture(Offer.of(Offer.Kind.COMPLETE));
    }

    @Override
    public CompletableFuture<SortedMap<Integer, StoredChunk>> locate(
        NodeId peer, ChunkIndex index) {
      return CompletableFuture.completedFuture(new TreeMap<>());
    }

    /** Answers no request for the chunks that match. */
    public Source silent(BiPredicate<NodeId, Chunk> which) {
      silent = which;
      return this;
    }

    private static <T> CompletableFuture<T> refuse(String why) {
      return CompletableFuture.failedFuture(
          new ModelException(ModelException.Code.UNAVAILABLE, why));
    }

    /** The chunks are so short that each range is a whole one. */
    @Override
    public CompletableFuture<Fetched> range(NodeId holder, ChunkRange range, Runnable onBytes) {
      Chunk chunk = range.chunk();
      if (silent.test(holder, chunk)) {
        return new CompletableFuture<>();
      }
      String kind = range.verified() ? "verified chunk" : "chunk";
      asked.add(kind + " at " + chunk.offset() + " from " + holder.bytes()[0]);
      byte[] content = files.getOrDefault(holder, new TreeMap<>()).get(range.file());
      if (content == null) {
        return refuse("no such file");
      }
      byte[] bytes =
          Arrays.copyOfRange(content, (int) chunk.offset(), (int) chunk.offset() + chunk.length());
      if (!Digest.sha256(bytes).equals(chunk.digest())) {
        return refuse("no such chunk");
      }
      if (flipping.contains(holder)) {
        bytes[0] ^= 1;
      }
      return CompletableFuture.supplyAsync(() -> new Fetched(ByteBuffer.wrap(bytes), 0, false));
    }
  }

  /** Records each load, with the files' contents at that time. */
  public static final class Engine implements Executor {
    public final List<String> calls = Collections.synchronizedList(new ArrayList<>());
    volatile InferenceException.@Nullable Code failure;

    /** The number of models that fit on each device. */
    volatile int capacity = Integer.MAX_VALUE;

    /** The GPUs that {@code auto} knows, and the number of models that fit on each. */
    volatile int gpuCount;

    volatile int gpuCapacity = Integer.MAX_VALUE;

    /** A device on which no model loads. */
    volatile @Nullable Device broken;

    final SortedMap<Digest, Device> loaded = new ConcurrentSkipListMap<>();

    @Override
    public DeviceChoice.Placement place(
        Digest id, Manifest manifest, DeviceChoice choice, GpuRoom room) {
      if (choice.device() != null) {
        return DeviceChoice.Placement.on(choice.device());
      }
      List<DeviceChoice.Candidate> cards = new ArrayList<>();
      for (int i = 0; i < gpuCount; i++) {
        long total = DeviceChoice.RESERVE_BYTES + gpuCapacity;
        cards.add(
            new DeviceChoice.Candidate(
                i,
                new Gpu("", "", total, gpuCapacity - freeMemory(new Device(i)), 0),
                room.failed().contains(i) ? "failed" : "",
                room.evictableBytes().getOrDefault(i, 0L)));
      }
      return choice.place(cards, 1, false);
    }

    @Override
    public Device device(Digest id) {
      return loaded.getOrDefault(id, Device.CPU);
    }

    @Override
    public long neededMemory(Digest id, Manifest manifest, Device device) {
      return 1;
    }

    @Override
    public long freeMemory(Device device) {
      long most = device.isGpu() ? Math.min(capacity, gpuCapacity) : capacity;
      return most - loaded.values().stream().filter(device::equals).count();
    }

    @Override
    public CompletionStage<Void> load(Digest id, Manifest manifest, Path directory, Device device) {
      StringBuilder call = new StringBuilder("load ");
      call.append(manifest.name()).append(' ').append(manifest.version());
      try {
        for (Manifest.File file : manifest.files()) {
          call.append(' ').append(Files.readString(directory.resolve(file.name())));
        }
      } catch (IOException e) {
        return CompletableFuture.failedFuture(e);
      }
      calls.add(call.toString());
      InferenceException.Code code =
          device.equals(broken) ? InferenceException.Code.UNLOADABLE : failure;
      if (code == null) {
        loaded.put(id, device);
      }
      return code == null
          ? CompletableFuture.completedFuture(null)
          : CompletableFuture.failedFuture(new InferenceException(code, "as told"));
    }

    @Override
    public CompletionStage<Void> unload(Digest id) {
      calls.add("unload");
      loaded.remove(id);
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public Cancellable infer(Inference request, Responses responses) {
      throw new UnsupportedOperationException("no inference here");
    }

    @Override
    public void close() {}
  }
}
