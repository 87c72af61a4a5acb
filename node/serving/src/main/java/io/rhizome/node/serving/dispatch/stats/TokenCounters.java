// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.stats;

import io.rhizome.node.serving.response.RequestStats;
import java.util.Collections;
import java.util.Comparator;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;

/** The tokens of language models that clients used through this node. Thread-safe. */
public final class TokenCounters {
  /** Users beyond this many are counted together, as {@link #OTHERS}. */
  static final int MAX_USERS = 1_000;

  static final User OTHERS = new User("(others)", "", "");

  private final SortedMap<User, Use> uses = new ConcurrentSkipListMap<>();

  /**
   * The labels under which token usage is counted.
   *
   * @param model the model's name in the mesh
   * @param tenant empty for clients without a key
   * @param node the name of the node whose engine answered
   */
  public record User(String model, String tenant, String node) implements Comparable<User> {
    private static final Comparator<User> ORDER =
        Comparator.comparing(User::model).thenComparing(User::tenant).thenComparing(User::node);

    @Override
    public int compareTo(User other) {
      return ORDER.compare(this, other);
    }
  }

  /** The sums of one user. */
  public static final class Use {
    private final LongAdder input = new LongAdder();
    private final LongAdder output = new LongAdder();
    private final LongAdder outputNanos = new LongAdder();
    private final LatencyHistogram firstToken = new LatencyHistogram();

    /** The tokens of requests. */
    public long input() {
      return input.sum();
    }

    /** The tokens of answers. */
    public long output() {
      return output.sum();
    }

    /** The time from the first token of each answer to its last. */
    public long outputNanos() {
      return outputNanos.sum();
    }

    /** The time from each request to the first token of its answer. */
    public LatencyHistogram firstToken() {
      return firstToken;
    }
  }

  /** Counts a request that is charged. It may have been abandoned before its response began. */
  void add(RequestStats request) {
    Use use = useOf(new User(request.model(), request.caller().tenant(), request.servedBy()));
    use.input.add(request.inputTokens());
    use.output.add(request.outputTokens());
    if (request.chunks() > 0) {
      use.outputNanos.add(request.outputNanos());
      use.firstToken.add(request.firstTokenNanos());
    }
  }

  private Use useOf(User user) {
    boolean known = uses.containsKey(user) || uses.size() < MAX_USERS;
    return uses.computeIfAbsent(known ? user : OTHERS, any -> new Use());
  }

  /** All users with their live sums. */
  public SortedMap<User, Use> uses() {
    return Collections.unmodifiableSortedMap(uses);
  }
}
