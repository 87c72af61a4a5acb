// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static io.rhizome.node.serving.dispatch.ServingFixture.A;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.scheduler.Candidates;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteDecision;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.routers.TwoChoices;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Tests the payloads that routers attach to load reports. */
class RouterPayloadsTest {
  private static final Request REQUEST = Request.entering("digits", 0, 100);
  private static final ServingError FULL = new ServingError(ErrorCode.OVERLOADED, "full", 1_000);
  private static final ByteString PAYLOAD = ByteString.copyFromUtf8("hello");

  private final ServingFixture mesh = new ServingFixture();
  private final PayloadRouter router = new PayloadRouter();

  /**
   * Picks and probes any node, sends a payload of a set size, and records received payloads or
   * throws.
   */
  private static final class PayloadRouter implements Router {
    private final List<String> heard = new ArrayList<>();
    private int payloadBytes;
    private boolean fails;

    @Override
    public String name() {
      return "talking";
    }

    @Override
    public RouteDecision route(Request request, ClusterView view, RandomGenerator random) {
      Candidates candidates = Candidates.of(request, view);
      return candidates
          .draw(random)
          .map(node -> candidates.choose(node).asking(List.of(node.id())))
          .orElseGet(candidates::refuse);
    }

    @Override
    public byte[] payload(long nowNanos, String model, NodeId self) {
      if (fails) {
        throw new IllegalArgumentException("cannot say it");
      }
      byte[] payload = new byte[payloadBytes];
      Arrays.fill(payload, (byte) model.length());
      return payload;
    }

    @Override
    public void onPayload(long nowNanos, String model, NodeId peer, byte[] payload) {
      if (fails) {
        throw new IllegalArgumentException("makes no sense");
      }
      heard.add(model + " " + peer.shortName() + " " + payload.length);
    }
  }

  private static HopReport report(HopReport.Payload payload) {
    return new HopReport(Outcome.ANSWERED, 0, 8, 0, 1_000, 1_000, 0).withPayload(payload);
  }

  @Test
  void aRouterWithoutAPayloadAddsNothing() {
    assertThat(mesh.serving.report(REQUEST, null, 0).payload()).isNull();
    assertThat(mesh.serving.routerPayload("hot_cold", "digits")).isNull();
  }

  @Test
  void attachesThePayloadToResponsesAndRejections() {
    mesh.routing.chooses(router);
    router.payloadBytes = 3;
    HopReport.Payload payload =
        new HopReport.Payload("talking", ByteString.copyFrom(new byte[] {6, 6, 6}));

    assertThat(mesh.serving.report(REQUEST, null, 0).payload()).isEqualTo(payload);
    assertThat(mesh.serving.report(REQUEST, FULL, 0).payload()).isEqualTo(payload);
    assertThat(mesh.serving.report(REQUEST, FULL, 0).outcome()).isEqualTo(Outcome.OVERLOADED);
  }

  @Test
  void onlyTheNamedRouterAnswersAProbe() {
    mesh.routing.chooses(router);
    router.payloadBytes = 2;

    assertThat(mesh.serving.routerPayload("talking", "digits"))
        .isEqualTo(new HopReport.Payload("talking", ByteString.copyFrom(new byte[] {6, 6})));
    assertThat(mesh.serving.routerPayload("another", "digits")).isNull();
    assertThat(mesh.serving.routerPayload("", "digits")).isNull();
  }

  @Test
  void omitsAnOversizedOrFailingPayloadFromTheReport() {
    mesh.routing.chooses(router);
    router.payloadBytes = Router.MAX_PAYLOAD_BYTES + 1;
    assertThat(mesh.serving.report(REQUEST, null, 0))
        .returns(null, HopReport::payload)
        .returns(Outcome.ANSWERED, HopReport::outcome);

    router.fails = true;
    assertThat(mesh.serving.report(REQUEST, null, 0).outcome()).isEqualTo(Outcome.ANSWERED);
  }

  @Test
  void deliversAResponsePayloadToTheNamedRouter() throws Exception {
    mesh.routing.chooses(router);
    mesh.holds(A, Status.ALIVE, 1);
    for (String name : List.of("talking", "another")) {
      ServingFixture.Client client = mesh.request(List.of());
      mesh.sent
          .get(mesh.sent.size() - 1)
          .result()
          .onAnswer(ServingFixture.answerFrom("a"), report(new HopReport.Payload(name, PAYLOAD)));
      assertThat(client.response().getModelName()).isEqualTo("a");
    }

    assertThat(router.heard).containsExactly("digits " + A.shortName() + " 5");
  }

  @Test
  void aRouterThatThrowsOnAPayloadDoesNotFailTheRequest() throws Exception {
    mesh.routing.chooses(router);
    mesh.holds(A, Status.ALIVE, 1);
    router.fails = true;
    ServingFixture.Client client = mesh.request(List.of());

    mesh.sent
        .get(0)
        .result()
        .onAnswer(
            ServingFixture.answerFrom("a"), report(new HopReport.Payload("talking", PAYLOAD)));

    assertThat(client.response().getModelName()).isEqualTo("a");
    assertThat(client.ends()).isEqualTo(1);
  }

  @Test
  void deliversAProbePayloadToTheProbingRouter() {
    mesh.routing.chooses(router);
    mesh.holds(A, Status.ALIVE, 1);
    mesh.request(List.of());
    assertThat(mesh.askedFor).containsExactly("talking");

    mesh.answers.get(0).onLoad(new Load(0, 8, 0, 1_000), new HopReport.Payload("talking", PAYLOAD));

    assertThat(router.heard).containsExactly("digits " + A.shortName() + " 5");
  }

  @Test
  void aRouterThatAsksFirstDecidesOnTheAnswersToItsProbes() {
    mesh.routing.chooses(new TwoChoices());
    mesh.holds(A, Status.ALIVE, 1);
    mesh.holds(ServingFixture.B, Status.ALIVE, 1);
    mesh.request(List.of());
    assertThat(mesh.askedFor).containsExactly("two_choices", "two_choices");

    mesh.answers.get(0).onLoad(new Load(5, 8, 0, 1_000), null);
    assertThat(mesh.sent).isEmpty();
    mesh.answers.get(1).onLoad(new Load(2, 8, 0, 1_000), null);

    assertThat(mesh.sent).map(sent -> sent.to()).containsExactly(mesh.asked.get(1));
  }
}
