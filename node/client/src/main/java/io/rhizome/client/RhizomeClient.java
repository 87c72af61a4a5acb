// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client;

import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.CallRetries;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.JobDownload;
import io.rhizome.client.calls.JobFollower;
import io.rhizome.client.calls.JobProtocol;
import io.rhizome.client.calls.JobUpload;
import io.rhizome.client.calls.KnownMesh;
import io.rhizome.client.calls.MeshConnection;
import io.rhizome.client.calls.ModelUpload;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.client.calls.UploadProgress;
import io.rhizome.client.entry.RoamingChannel;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.store.Manifest;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobResult;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.JobSpec;
import io.rhizome.v1.ReadResultsRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A connection to one node, through which a program uses the whole mesh. With {@link
 * Builder#roaming()}, it changes to the nearest node that answers. Thread-safe. All calls block.
 *
 * <pre>{@code
 * try (RhizomeClient mesh = RhizomeClient.to("127.0.0.1:8001").apiKey(key).connect()) {
 *   ModelInferResponse answer = mesh.infer("digits", Requests.ofFloats("pixels", pixels, 1, 1, 8, 8));
 *   float[] logits = Responses.floats(answer, "logits");
 * }
 * }</pre>
 *
 * <p>A call that the node refuses, or that does not reach it, throws {@link
 * StatusRuntimeException}. An unusable address, key or model file throws {@link ConfigException}.
 */
public final class RhizomeClient implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RhizomeClient.class);

  private static final Duration READ_LIMIT = Duration.ofSeconds(30);

  private final MeshConnection mesh;
  private final @Nullable Path operatorKey;
  private final Duration timeout;

  private RhizomeClient(MeshConnection mesh, @Nullable Path operatorKey, Duration timeout) {
    this.mesh = mesh;
    this.operatorKey = operatorKey;
    this.timeout = timeout;
  }

  /**
   * Starts to describe a connection.
   *
   * @param address the node's gRPC port, as {@code HOST:PORT}. The prefix {@code tls://} or {@code
   *     plain://} fixes the transport, and {@code tls://HOST:PORT#ID} accepts only the node with
   *     that id.
   */
  public static Builder to(String address) {
    return new Builder(NodeAddress.parse(address));
  }

  /** The credentials and settings of a connection. Not thread-safe. */
  public static final class Builder {
    private final NodeAddress address;
    private String apiKey = "";
    private @Nullable Path operatorKey;
    private @Nullable Path clientKey;
    private @Nullable Path authority;
    private Duration timeout = Duration.ofSeconds(30);
    private boolean roaming;
    private @Nullable Path entriesFile;

    private Builder(NodeAddress address) {
      this.address = address;
    }

    /** Sends this API key with each call. */
    public Builder apiKey(String key) {
      apiKey = key.strip();
      return this;
    }

    /** Authenticates with this private key in the TLS handshake, instead of an API key. */
    public Builder clientKey(Path file) {
      clientKey = file;
      return this;
    }

    /**
     * Signs pushed models with this key, and trusts the {@code ca.pem} and {@code roster.yaml}
     * beside it.
     */
    public Builder operatorKey(Path file) {
      operatorKey = file;
      return this;
    }

    /** Trusts the certificate authorities of this PEM file, such as the mesh's {@code ca.pem}. */
    public Builder ca(Path file) {
      authority = file;
      return this;
    }

    /** Sets the deadline of each inference request; 30 seconds by default. */
    public Builder timeout(Duration limit) {
      if (limit.isNegative() || limit.isZero()) {
        throw new IllegalArgumentException("the timeout must be positive, not " + limit);
      }
      timeout = limit;
      return this;
    }

    /**
     * Learns the mesh's entry nodes from the given one, and uses the nearest that answers. A
     * repeatable call is sent again if its entry fails. {@link #connect} then waits for the given
     * node, and throws {@link ConfigException} if that is unreachable or refuses the key.
     */
    public Builder roaming() {
      roaming = true;
      return this;
    }

    /** Like {@link #roaming()}, and remembers the entries in a file, to start without that node. */
    public Builder roaming(Path file) {
      entriesFile = file;
      return roaming();
    }

    /**
     * Reads the keys and returns a client, which the caller closes. If the address has no prefix,
     * the node must be up, so that its transport can be detected.
     */
    public RhizomeClient connect() throws IOException {
      KnownMesh known = KnownMesh.NOTHING;
      if (operatorKey != null) {
        // Reports an unusable key now, and not at the first push.
        Identity.load(operatorKey);
        known = KnownMesh.beside(operatorKey);
      }
      Credentials credentials =
          new Credentials(
              apiKey,
              clientKey == null ? null : Identity.load(clientKey),
              operatorKey,
              authority == null ? known : known.with(authority));
      MeshConnection mesh =
          roaming
              ? new RoamingChannel(address, credentials, entriesFile)
              : MeshConnection.to(new NodeClient(address, credentials));
      return new RhizomeClient(mesh, operatorKey, timeout);
    }
  }

  /** Runs a request on a node that holds the model. The request may name a version. */
  public ModelInferResponse infer(String model, ModelInferRequest request) {
    return GRPCInferenceServiceGrpc.newBlockingStub(channel())
        .withDeadlineAfter(timeout)
        .modelInfer(request.toBuilder().setModelName(model).build());
  }

  /**
   * Signs a model with the operator key and uploads it as the next version. The node tests and
   * loads it.
   *
   * @return the version
   */
  public long push(String name, ModelBundle model) throws IOException, InterruptedException {
    if (operatorKey == null) {
      throw new IllegalStateException(
          "pushing a model needs an operator's key: connect with operatorKey(FILE)");
    }
    model.requireOwnFiles();
    Identity signer = Identity.load(operatorKey);
    return mesh.atOneNode(node -> push(node, signer, name, model));
  }

  private static long push(NodeClient node, Identity signer, String name, ModelBundle model)
      throws IOException, InterruptedException {
    Manifest earlier = node.newestManifest(name).orElse(null);
    if (earlier != null && !(earlier.preprocess().isEmpty() && earlier.postprocess().isEmpty())) {
      throw new IllegalStateException(
          "version %d of '%s' has steps that this push would drop; use: `rhizome model push`"
              .formatted(earlier.version(), name));
    }
    Manifest manifest =
        new Manifest(
            name,
            node.newestVersion(name) + 1,
            model.engine(),
            ModelUpload.describe(model.files()),
            model.inputs(),
            model.outputs(),
            new TreeMap<>());
    try {
      return new ModelUpload(node, signer, UploadProgress.NONE)
          .send(manifest, List.copyOf(model.files().values()))
          .getVersion();
    } catch (StatusException e) {
      throw unchecked(e);
    }
  }

  /** Submits a batch job with a random id and the default settings. */
  public JobInfo submit(String model, Iterable<ModelInferRequest> items)
      throws IOException, InterruptedException {
    return submit(JobSpec.newBuilder().setModel(model).build(), items);
  }

  /**
   * Submits a batch job, and returns when the site has stored it. Submitting the same id again
   * creates no second job.
   *
   * @param spec the job's settings; an empty id is replaced by a random one
   * @param items is iterated again if the connection breaks, and must then yield the same items
   */
  public JobInfo submit(JobSpec spec, Iterable<ModelInferRequest> items)
      throws IOException, InterruptedException {
    boolean fresh = spec.getId().isEmpty();
    JobSpec named = fresh ? spec.toBuilder().setId(JobUpload.newId()).build() : spec;
    return mesh.atOneNode(node -> {
      try {
        return new JobUpload(node, UploadProgress.NONE, retries())
            .send(named, new IteratedItems(items), fresh);
      } catch (StatusException e) {
        throw unchecked(e);
      }
    });
  }

  /** Returns a job's current state. */
  public JobInfo job(String id) {
    return JobServiceGrpc.newBlockingStub(channel())
        .withDeadlineAfter(READ_LIMIT)
        .getJob(JobProtocol.request(id));
  }

  /** Waits until a job is done or cancelled, and returns its last state. */
  public JobInfo awaitJob(String id) throws IOException, InterruptedException {
    try {
      return new JobFollower(channel(), retries(), state -> {}).awaitEnd(id);
    } catch (StatusException e) {
      throw unchecked(e);
    }
  }

  /**
   * Passes each result that a job has so far to the consumer, once and in the order of the items.
   */
  public void readResults(String id, Consumer<JobResult> consumer)
      throws IOException, InterruptedException {
    try {
      new JobDownload(channel(), retries())
          .read(ReadResultsRequest.newBuilder().setId(id).build(), consumer::accept);
    } catch (StatusException e) {
      throw unchecked(e);
    }
  }

  /**
   * Returns the connection, for the generated stubs of other calls. They carry the API key, but no
   * operator proof.
   */
  public Channel channel() {
    return mesh.channel();
  }

  /** Closes the connection. Calls in progress fail. */
  @Override
  public void close() {
    mesh.close();
  }

  private static CallRetries retries() {
    return CallRetries.sleeping(log::info);
  }

  private static StatusRuntimeException unchecked(StatusException e) {
    return e.getStatus().asRuntimeException(e.getTrailers());
  }
}
