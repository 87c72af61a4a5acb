// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The routing metadata of a request. Routing never parses tensors.
 *
 * @param model the model's name
 * @param version the version counter, or 0 for the current version (see {@link Holders})
 * @param bytes the size of the encoded request
 * @param path the forwarding state
 * @param priority the priority class
 * @param client the client that sent the request
 * @param repeatable true if the request is idempotent; otherwise it is never resent after any of
 *     its bytes were sent
 * @param alias the policy-defined alias that the client used for {@code model}; empty if none
 * @param work the estimated tokens of its texts, or {@link Cost#ROW_WORK} for each image, second of
 *     sound or row; 0 if unknown
 */
public record Request(
    String model,
    long version,
    long bytes,
    Path path,
    Priority priority,
    Client client,
    boolean repeatable,
    String alias,
    long work) {
  /** Hop limit of a request that a client just sent. */
  public static final int DEFAULT_HOP_LIMIT = 4;

  /**
   * The forwarding state of a request.
   *
   * @param visited the nodes passed so far, entry node first, excluding this node
   * @param hopLimit the remaining hops; at 0 the request must run here or fail
   * @param target the final holder if this node is a relay, else null
   * @param tried nodes to exclude, such as those that already failed the request
   * @param only the holders that have the state which the request needs; empty if any will do.
   *     Other nodes may still relay it. Known only to the entry node.
   */
  public record Path(
      List<NodeId> visited,
      int hopLimit,
      @Nullable NodeId target,
      SortedSet<NodeId> tried,
      SortedSet<NodeId> only) {
    /** The path of a request received from a client. */
    public static final Path ENTRY = new Path(List.of(), DEFAULT_HOP_LIMIT, null);

    public Path {
      visited = List.copyOf(visited);
      tried =
          tried.isEmpty()
              ? Collections.emptySortedSet()
              : Collections.unmodifiableSortedSet(new TreeSet<>(tried));
      only =
          only.isEmpty()
              ? Collections.emptySortedSet()
              : Collections.unmodifiableSortedSet(new TreeSet<>(only));
    }

    /** Creates a path to any holder. */
    public Path(
        List<NodeId> visited, int hopLimit, @Nullable NodeId target, SortedSet<NodeId> tried) {
      this(visited, hopLimit, target, tried, Collections.emptySortedSet());
    }

    /** Creates a path with no tried nodes. */
    public Path(List<NodeId> visited, int hopLimit, @Nullable NodeId target) {
      this(visited, hopLimit, target, Collections.emptySortedSet());
    }

    /** Returns a copy with the given tried nodes. */
    public Path withTried(SortedSet<NodeId> nodes) {
      return new Path(visited, hopLimit, target, nodes, only);
    }

    /** Returns a copy that leads to one of these holders. */
    public Path withOnly(SortedSet<NodeId> holders) {
      return new Path(visited, hopLimit, target, tried, holders);
    }
  }

  /**
   * The client of a request, determined by the entry node and forwarded with the request.
   *
   * @param tenant the tenant; empty if none
   * @param origin the client's region; empty if unknown
   * @param affinity requests with the same key go to the same healthy holder; empty if none
   */
  public record Client(String tenant, String origin, String affinity) {
    /** An anonymous client. */
    public static final Client NOBODY = new Client("", "", "");
  }

  /** A request whose work is unknown. */
  public Request(
      String model,
      long version,
      long bytes,
      Path path,
      Priority priority,
      Client client,
      boolean repeatable,
      String alias) {
    this(model, version, bytes, path, priority, client, repeatable, alias, 0);
  }

  /** A request for a model by the model's own name. */
  public Request(
      String model,
      long version,
      long bytes,
      Path path,
      Priority priority,
      Client client,
      boolean repeatable) {
    this(model, version, bytes, path, priority, client, repeatable, "");
  }

  /** Creates a request from an anonymous client, with standard priority. */
  public static Request entering(String model, long version, long bytes) {
    return new Request(model, version, bytes, Path.ENTRY, Priority.STANDARD, Client.NOBODY, true);
  }

  /** True if the request came from a client rather than a peer. */
  public boolean isEntering() {
    return path.visited().isEmpty();
  }

  /** Returns a copy with the given path. */
  public Request withPath(Path other) {
    return new Request(model, version, bytes, other, priority, client, repeatable, alias, work);
  }

  /** Returns a copy with the given size and work. */
  public Request withSize(long otherBytes, long otherWork) {
    return new Request(
        model, version, otherBytes, path, priority, client, repeatable, alias, otherWork);
  }

  /** Returns a copy with the given version. */
  public Request withVersion(long other) {
    return new Request(model, other, bytes, path, priority, client, repeatable, alias, work);
  }

  /** Returns a copy with the given priority. */
  public Request withPriority(Priority other) {
    return new Request(model, version, bytes, path, other, client, repeatable, alias, work);
  }

  /** Returns a copy with the given client. */
  public Request withClient(Client other) {
    return new Request(model, version, bytes, path, priority, other, repeatable, alias, work);
  }

  /** Returns a copy that is not idempotent. */
  public Request once() {
    return new Request(model, version, bytes, path, priority, client, false, alias, work);
  }

  /** Returns a copy with the given alias; empty for none. */
  public Request withAlias(String name) {
    return new Request(model, version, bytes, path, priority, client, repeatable, name, work);
  }

  /** The names that policy rules match against: the alias, if any, and the model's name. */
  public List<String> names() {
    return alias.isEmpty() ? List.of(model) : List.of(alias, model);
  }

  /**
   * Returns the request as the next hop receives it from {@code self}.
   *
   * @param target the final holder if the next hop is a relay, else null
   */
  public Request forwardedBy(NodeId self, @Nullable NodeId target) {
    List<NodeId> passed = new ArrayList<>(path.visited());
    passed.add(self);
    return withPath(new Path(passed, path.hopLimit() - 1, target));
  }
}
