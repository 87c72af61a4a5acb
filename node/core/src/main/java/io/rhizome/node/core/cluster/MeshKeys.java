// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.cluster;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.transport.PacketSeal;
import io.rhizome.node.core.identity.enrollment.Enrollments;
import io.rhizome.node.policy.PolicyStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Selects the mesh key that seals the gossip with nodes that have no pair keys. The policy's key
 * takes precedence.
 *
 * <p>A node that missed a key rotation cannot read their gossip, and so may not reach a voter. Only
 * while its policy is stale, it tries a newer key offered by another admitted node. The offer may
 * be false, so the key is discarded if the node stays isolated. A bad link has the same effect on a
 * true key, so all are tried again if no other is offered for as long. Thread-safe.
 */
public final class MeshKeys {
  private static final Logger log = LoggerFactory.getLogger(MeshKeys.class);
  private static final int CALLS_BETWEEN_SEEKS = 10;
  private static final int MAX_DISCARDED = 16;

  /** Bounds the calls of a node that stays without a voter while its peers come and go. */
  private static final int MAX_ASKED_SUSPECTS = 16;

  private static final long STALE_NANOS = 4_000_000_000L;

  /** The number of {@link #seek} calls in isolation after which an offered key is discarded. */
  static final int CALLS_ALONE = 5;

  private final Consumer<Bytes> rekey;
  private final Supplier<MembershipView> gossip;
  private final List<Endpoint> seeds;
  private final Supplier<List<Endpoint>> leads;
  private final Deque<Bytes> discarded = new ArrayDeque<>();
  private final Set<Endpoint> askedSuspects = new LinkedHashSet<>();
  private Key policy;
  private Key used;
  private boolean stale;
  private int calls;
  private int callsAlone;

  /** A key and its policy version. */
  private record Key(long version, Bytes bytes) {}

  /**
   * Starts with gossip's initial key.
   *
   * @param rekey switches gossip to another key
   * @param gossip the gossip membership, including this node
   * @param seeds addresses to query each time
   * @param leads gives further addresses, at which members that are out of contact may be
   */
  public MeshKeys(
      Consumer<Bytes> rekey,
      Supplier<MembershipView> gossip,
      Enrollments known,
      List<Endpoint> seeds,
      Supplier<List<Endpoint>> leads) {
    this.leads = leads;
    this.rekey = rekey;
    this.gossip = gossip;
    this.seeds = List.copyOf(seeds);
    this.policy = new Key(known.meshKeyVersion(), known.meshKey().orElse(Bytes.EMPTY));
    this.used = policy;
  }

  /** Applies the key of a new policy version. */
  public void onEnrollments(Enrollments now) {
    now.meshKey().ifPresent(key -> onPolicyKey(now.meshKeyVersion(), key));
  }

  synchronized void onPolicyKey(long version, Bytes key) {
    Key latest = new Key(version, key);
    if (!latest.equals(policy)) {
      policy = latest;
      use(latest);
    }
  }

  /** Considers a key that another admitted node reports for a policy version. */
  public synchronized void offer(long version, Bytes key) {
    if (key.size() != PacketSeal.KEY_BYTES) {
      log.warn("a node offered a mesh key of {} bytes: it is ignored", key.size());
      return;
    }
    if (stale
        && version > used.version()
        && !key.equals(used.bytes())
        && !discarded.contains(key)) {
      use(new Key(version, key));
    }
  }

  private void use(Key next) {
    boolean changed = !next.bytes().equals(used.bytes());
    used = next;
    callsAlone = 0;
    if (changed) { // At bootstrap only the version changes, which needs no rekeying.
      rekey.accept(next.bytes());
      log.info("gossip is sealed with another mesh key, of policy version {}", next.version());
    }
  }

  /**
   * Requests the mesh key from seeds and leads while the policy is stale. An isolated node asks on
   * every call. Other nodes ask on the first and every tenth, because all their reachable peers may
   * lack the key too. Each new suspect is asked at once: it may be silent because it has a newer
   * key, or because this node is revoked, which its answer then says. Call from one thread, every
   * few seconds.
   */
  public void seek(PolicyStatus status, Consumer<Set<Endpoint>> ask) {
    Set<Endpoint> reachable = new LinkedHashSet<>(); // Includes this node.
    Set<Endpoint> suspects = new LinkedHashSet<>();
    for (Member member : gossip.get().members().values()) {
      if (member.status().usable()) {
        reachable.add(member.state().mesh());
      }
      if (member.status() == Member.Status.SUSPECT) {
        suspects.add(member.state().mesh());
      }
    }

    if (isDue(status.overdueNanos() >= STALE_NANOS, reachable.size() == 1)) {
      Set<Endpoint> addresses = new LinkedHashSet<>(leads.get());
      addresses.addAll(seeds);
      addresses.removeAll(reachable);
      ask.accept(addresses);
    }
    Set<Endpoint> due = selectDueSuspects(suspects);
    if (!due.isEmpty()) {
      ask.accept(due);
    }
  }

  /** Returns each suspect once each time that policy goes stale. */
  private synchronized Set<Endpoint> selectDueSuspects(Set<Endpoint> suspects) {
    Set<Endpoint> due = new LinkedHashSet<>();
    for (Endpoint suspect : suspects) {
      if (stale && askedSuspects.size() < MAX_ASKED_SUSPECTS && askedSuspects.add(suspect)) {
        due.add(suspect);
      }
    }
    return due;
  }

  private synchronized boolean isDue(boolean policyStale, boolean alone) {
    stale = policyStale;
    if (!stale) {
      calls = 0;
      askedSuspects.clear();
      if (!used.equals(policy)) {
        use(policy);
      }
      return false;
    }
    if (alone && ++callsAlone >= CALLS_ALONE) {
      if (used.equals(policy)) {
        discarded.clear();
        callsAlone = 0;
      } else {
        discardOfferedKey();
      }
    }
    return alone || calls++ % CALLS_BETWEEN_SEEKS == 0;
  }

  private void discardOfferedKey() {
    log.warn("discarding the mesh key that another node offered: no peer responds to it");
    discarded.add(used.bytes());
    if (discarded.size() > MAX_DISCARDED) {
      discarded.remove();
    }
    use(policy);
  }
}
