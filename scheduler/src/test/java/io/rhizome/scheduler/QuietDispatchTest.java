// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static io.rhizome.scheduler.Views.MILLI;
import static io.rhizome.scheduler.Views.MODEL;
import static io.rhizome.scheduler.Views.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.scheduler.resilience.Resilience;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** One request at an entry node without any latency samples. Holder 1 is nearer than holder 2. */
class QuietDispatchTest {
  private static final long SECOND = 1_000 * MILLI;
  private static final long HOUR = 3_600 * SECOND;

  private final EventClock clock = new EventClock();
  private final long start = clock.now();
  private final Router router = new DispatchFixture.Nearest();
  private final Peers peers = new Peers(() -> List.of(router));
  private final Set<NodeId> silent = new TreeSet<>();
  private final Set<NodeId> suspected = new TreeSet<>();

  /** Each attempt as its holder and its time in milliseconds. */
  private final List<String> sent = new ArrayList<>();

  private int probes;
  private boolean secondIsStored;
  private boolean continuable;
  private long allowanceNanos;
  private long timerDelayNanos;
  private @Nullable DispatchError error;

  private Call send(long leftNanos) {
    return new Call(DispatchFixture.REQUEST, leftNanos);
  }

  @Test
  void movesFromASilentHolderWellBeforeAShortDeadline() {
    silent.add(node(1));
    send(2 * SECOND);
    clock.pass(SECOND);

    assertThat(sent).containsExactly("1 at 0", "2 at 750");
  }

  @Test
  void waitsLongerIfTheDeadlineAndTheLinkAllowIt() {
    silent.add(node(1));
    allowanceNanos = 8 * SECOND;
    send(HOUR);
    clock.pass(20 * SECOND);

    assertThat(sent).containsExactly("1 at 0", "2 at 10250");
  }

  @Test
  void movesAsSoonAsGossipSuspectsASilentHolder() {
    silent.add(node(1));
    send(HOUR);
    clock.pass(900 * MILLI);
    suspected.add(node(1));
    clock.pass(SECOND);

    assertThat(sent).containsExactly("1 at 0", "2 at 1000");
  }

  @Test
  void staysForTenMinutesWithAHolderThatAnswersProbesWhateverGossipSays() {
    send(HOUR);
    suspected.add(node(1));
    clock.pass(600 * SECOND);

    assertThat(sent).containsExactly("1 at 0");
    assertThat(probes).describedAs("about one a second").isBetween(400, 620);
  }

  @Test
  void noticesASilenceThatBeginsLate() {
    send(HOUR);
    clock.pass(60 * SECOND);
    silent.add(node(1));
    clock.pass(4 * SECOND);

    assertThat(sent).hasSize(2);
  }

  @Test
  void keepsWaitingUntilAnotherHolderIsHealthy() {
    silent.add(node(1));
    suspected.add(node(2));
    send(HOUR);
    clock.pass(10 * SECOND);
    assertThat(sent).hasSize(1);

    suspected.clear();
    clock.pass(SECOND);
    assertThat(sent).hasSize(2);
  }

  @Test
  void letsAnEvictedCopyTakeOver() {
    secondIsStored = true;
    silent.add(node(1));
    send(2 * SECOND);
    clock.pass(SECOND);

    assertThat(sent).containsExactly("1 at 0", "2 at 750");
  }

  @Test
  void doesNotHoldItsOwnPausesAgainstTheHolder() {
    silent.add(node(1));
    timerDelayNanos = 3 * SECOND;
    send(HOUR);
    clock.pass(20 * SECOND);

    assertThat(sent).hasSize(1);
  }

  @Test
  void neverMovesARequestThatIsNotRepeatable() {
    silent.add(node(1));
    new Call(DispatchFixture.REQUEST.once(), HOUR);
    clock.pass(20 * SECOND);

    assertThat(sent).hasSize(1);
    assertThat(probes).isZero();
  }

  @Test
  void endsASilentStreamOnlyIfItCanContinueElsewhere() {
    silent.add(node(1));
    send(HOUR).beginStream();
    clock.pass(20 * SECOND);
    assertThat(error).isNull();

    continuable = true;
    send(HOUR).beginStream();
    clock.pass(3 * SECOND);
    assertThat(error).extracting(DispatchError::kind).isEqualTo(DispatchError.Kind.MAY_HAVE_RUN);
  }

  /** A request that no holder answers. */
  private final class Call implements DispatchDriver.Port {
    private final DispatchDriver driver;
    private final List<DispatchDriver.Attempt> attempts = new ArrayList<>();

    Call(Request request, long leftNanos) {
      Dispatch dispatch =
          new Dispatch(
              request,
              router,
              clock.now() + leftNanos,
              DispatchConfig.DEFAULT,
              Resilience.defaults(),
              new Random(1));
      driver = new DispatchDriver(this, peers, request, dispatch);
      driver.start();
    }

    void beginStream() {
      assertThat(driver.onHead(attempts.get(0))).isTrue();
    }

    @Override
    public ClusterView view() {
      Views views = new Views().holder(holder(1), 1);
      return (secondIsStored ? views.evicted(holder(2), 1) : views.holder(holder(2), 1))
          .at(clock.now())
          .from(0);
    }

    private NodeView holder(int number) {
      boolean suspect = suspected.contains(node(number));
      Reachability path = suspect ? Reachability.NONE : Reachability.DIRECT;
      return peers.learnt(
          clock.now(),
          NodeView.unheard(node(number), suspect, path, number * MILLI, Place.UNKNOWN));
    }

    @Override
    public DispatchDriver.Attempt attempt(Step.RunHere step) {
      throw new AssertionError("the entry node holds no model");
    }

    @Override
    public DispatchDriver.Attempt attempt(Step.Forward step) {
      attempts.add(
          new DispatchDriver.Attempt(step) {
            @Override
            protected void begin() {
              sent.add(step.to().bytes()[0] + " at " + (clock.now() - start) / MILLI);
            }

            @Override
            protected void cancel() {}
          });
      return attempts.get(attempts.size() - 1);
    }

    @Override
    public void probeLoad(Step.ProbeLoad step) {
      long asked = clock.now();
      for (NodeId id : peers.toAsk(asked, step.nodes())) {
        probes++;
        if (!silent.contains(id)) {
          clock.after(MILLI, () -> peers.onLoad(clock.now(), asked, id, MODEL, Load.UNKNOWN));
        }
      }
    }

    @Override
    public void askLoad(NodeId peer, String asking, Runnable ended) {
      throw new AssertionError("the router asks nobody");
    }

    @Override
    public long allowanceNanos(NodeId peer) {
      return allowanceNanos;
    }

    @Override
    public boolean canContinue() {
      return continuable;
    }

    @Override
    public void onUnresponsive(NodeId peer, boolean connection) {
      var _ = peers.onFailure(clock.now(), peer, connection);
    }

    @Override
    public void onPayload(NodeId peer, RouterPayload payload) {}

    @Override
    public void onFailed(DispatchError failed) {
      error = failed;
    }

    @Override
    public Runnable schedule(Runnable task, long atNanos) {
      clock.after(atNanos - clock.now() + timerDelayNanos, task);
      return () -> {};
    }
  }
}
