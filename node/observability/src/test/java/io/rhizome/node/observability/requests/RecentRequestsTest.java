// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.protocol.RequestText;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.serving.response.AttemptLog;
import io.rhizome.node.serving.response.EndedRequest;
import io.rhizome.scheduler.Priority;
import io.rhizome.v1.ListRequestsRequest;
import io.rhizome.v1.RequestRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RecentRequestsTest {
  private static final long MILLI = 1_000_000;
  private static final App CHAT = new App("acme", "chat", "a1");
  private static final NodeId DEAD = NodeId.ofPublicKey(new byte[] {1});
  private static final NodeId GPU = NodeId.ofPublicKey(new byte[] {2});
  private static final NodeId HUB = NodeId.ofPublicKey(new byte[] {3});
  private static final ListRequestsRequest ALL = ListRequestsRequest.getDefaultInstance();

  private final RecentRequests recent = newList();
  private long nowMillis = 1_000_000;

  private static RecentRequests newList() {
    return new RecentRequests(
        "ship", id -> id.equals(GPU) ? "gpu" : id.equals(HUB) ? "hub" : "dead");
  }

  private static EndedRequest request(
      String id, App app, String model, String failure, long millis) {
    return new EndedRequest(
        id,
        new OpenMinute.Ended(app, model, failure, millis * MILLI),
        "",
        Priority.STANDARD,
        Set.of(),
        0,
        millis * MILLI,
        failure.isEmpty()
            ? RequestTiming.ofModel(10 * MILLI).withRestAsQueue(millis * MILLI)
            : null,
        new AttemptLog(),
        "");
  }

  private void add(String id, App app, String model, String failure, long millis) {
    recent.add(request(id, app, model, failure, millis), nowMillis += 10_000);
  }

  private List<RequestRecord> find(String id) {
    return recent.list(ListRequestsRequest.newBuilder().setId(id).build());
  }

  @Test
  void keepsFewQuickRequestsOnlyWhileTheyComeFasterThanAnybodyCouldAsk() {
    add("failed", CHAT, "m", "overloaded", 1);
    long floodMillis = nowMillis;
    for (int i = 0; i <= RecentRequests.MAX_REQUESTS; i++) {
      recent.add(request("flood" + i, CHAT, "m", "", 10), floodMillis);
    }
    assertThat(find("flood100")).hasSize(1);

    recent.add(request("next", CHAT, "m", "", 10), floodMillis + 1_000);
    int oldestKept = RecentRequests.MAX_REQUESTS + 2 - RecentRequests.QUICK_IN_A_FLOOD;
    assertThat(find("flood" + (oldestKept - 1))).isEmpty();
    assertThat(find("flood" + oldestKept)).hasSize(1);

    for (int i = 0; i < 1_500; i++) {
      add("calm" + i, CHAT, "m", "", 10);
    }
    assertThat(List.of("failed", "next", "calm0")).allMatch(id -> find(id).size() == 1);
  }

  @Test
  void showsThePathAndTheTimesOfARequestThatWasSentAgain() {
    EndedRequest request = request("a", CHAT, "m", "", 900);
    request.attempts().begin("m", DEAD, 0).end("broken", List.of(), 300 * MILLI);
    request
        .attempts()
        .begin("m", GPU, 300 * MILLI)
        .end(RequestText.ANSWERED, List.of(HUB), 900 * MILLI);
    request.attempts().begin("m", DEAD, 800 * MILLI);
    recent.add(request, 5_000);

    RequestRecord record = find("a").get(0);
    assertThat(record.getTimeMillis()).isEqualTo(4_100);
    assertThat(RequestText.parts(record))
        .isEqualTo("0.0 ms network, 890.0 ms queue, 0.0 ms preparation, 10.0 ms model");
    assertThat(record.getAttemptsList())
        .map(each ->
            RequestText.path(record, each) + " " + each.getOutcome() + " " + each.getMicros())
        .containsExactly(
            "ship -> dead broken 300000",
            "ship -> hub -> gpu answered 600000",
            "ship -> dead abandoned 100000");
  }

  @Test
  void noFloodPushesOutARareRequest() {
    add("usual", CHAT, "minilm", "", 10);
    add("outlier", CHAT, "minilm", "", 200);
    add("failure", CHAT, "minilm", "overloaded", 1);
    add("long", CHAT, "talk", "", 2_000);
    add("longer", CHAT, "talk", "", 9_000);
    for (int i = 0; i < 5_000; i++) {
      add("quick" + i, CHAT, "minilm", "", 10);
      add("slow" + i, CHAT, "talk", "", 2_000);
      add("refused" + i, new App("", App.NO_KEY, ""), "x" + i, "overloaded", 1);
    }

    assertThat(recent.list(ALL))
        .hasSizeLessThan(RecentRequests.MAX_REQUESTS)
        .map(RequestRecord::getId)
        .contains("outlier", "failure", "longer", "slow4999", "refused4999")
        .doesNotContain("long", "quick4999");
    assertThat(find("quick4999")).hasSize(1);
    assertThat(find("usual")).isEmpty();
  }

  @Test
  void staysBoundedWithAnyNumberOfGroups() {
    for (int i = 0; i < 5_000; i++) {
      add("r" + i, new App("t", "key" + i, "id"), "m", "invalid", 1);
    }

    assertThat(recent.list(ALL)).hasSize(RecentRequests.MAX_REQUESTS);
    assertThat(find("r4999")).hasSize(1);
  }

  @Test
  void selectsTheNewestOfAModelOrTenant() {
    add("a", CHAT, "m", "", 600);
    add("b", CHAT, "m", "", 600);
    add("c", new App("shop", "shop", "b2"), "n", "", 600);

    assertThat(recent.list(ALL.toBuilder().setModel("m").setLimit(1).build()))
        .map(RequestRecord::getId)
        .containsExactly("b");
    assertThat(recent.list(ALL.toBuilder().setTenant("shop").build()))
        .map(RequestRecord::getId)
        .containsExactly("c");
    assertThat(recent.list(ALL.toBuilder().setToMillis(nowMillis - 15_000).build()))
        .map(RequestRecord::getId)
        .containsExactly("a");
  }

  @Test
  void savesOnlyAfterASlowOrFailedRequestAndKeepsItForAWeekAcrossRestarts() {
    add("quick", CHAT, "m", "", 1);
    assertThat(recent.expireAndTakeChange(nowMillis)).isFalse();
    add("failed", CHAT, "m", "unavailable", 1);
    assertThat(recent.expireAndTakeChange(nowMillis)).isTrue();

    RecentRequests restarted = newList();
    restarted.restore(recent.list(ALL));
    assertThat(restarted.expireAndTakeChange(nowMillis)).isFalse();
    assertThat(restarted.list(ALL)).map(RequestRecord::getId).containsExactly("failed");
    assertThat(restarted.expireAndTakeChange(nowMillis + TimeUnit.DAYS.toMillis(8))).isTrue();
    assertThat(restarted.list(ALL)).isEmpty();
  }

  @Test
  void logsABurstAndThenOneLineAMinuteWithoutTheKey() {
    List<String> lines = new ArrayList<>();
    SlowRequestLog log = new SlowRequestLog(lines::add, 0);
    RequestRecord record = recent.describe(request("req_1", CHAT, "m", "", 900), 0);
    for (int second = 0; second <= 60; second++) {
      log.add(() -> record, TimeUnit.SECONDS.toNanos(second));
    }

    assertThat(lines)
        .hasSize(SlowRequestLog.BURST + 1)
        .noneMatch(line -> line.matches(".*(acme|chat).*"));
    assertThat(lines.get(0))
        .startsWith("slow request req_1 for model m took 900.0 ms: 0.0 ms network, 890.0 ms queue");
    assertThat(lines.get(SlowRequestLog.BURST)).contains("50 before it were not logged");
  }
}
