// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.it.Checkout;
import io.rhizome.v1.EntryList;
import io.rhizome.v1.EntryNode;
import io.rhizome.v1.EntryServiceGrpc;
import io.rhizome.v1.ListEntriesRequest;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code rhizome connect} behind a NAT, with a near site and a far one. */
final class ConnectIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final int CALLERS = 4;

  private final Checkout checkout = Checkout.find();

  @Test
  void aNodeAndConnectListenOnOneInterface(@TempDir Path files) throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    try (WanBed bed = WanBed.open()) {
      WanHost host = bed.addSite("a", WanLink.ofMillis(1)).addHost();
      try (WanMesh mesh = WanMesh.create(checkout, List.of(host))) {
        mesh.startAll("--set", "http.bind=" + host.address());
        Path log = files.resolve("log");
        String listen = host.address() + ":9000";
        host.start(
            log,
            mesh.commandLine(
                "connect",
                host.address(),
                "--listen=" + listen,
                "--ca=" + mesh.directory().resolve("ca.pem"),
                "--api-key-file=" + Files.writeString(files.resolve("key"), mesh.clientKey()),
                "--state=" + files.resolve("entries")));
        await()
            .atMost(LIMIT)
            .untilAsserted(
                () -> assertThat(log).content(UTF_8).contains("ready: http://" + listen));

        List<String> ask =
            List.of("curl", "-sS", "--noproxy", "*", "http://" + listen + "/v2/models");
        await()
            .atMost(LIMIT)
            .untilAsserted(() -> assertThat(host.run(LIMIT, ask).out()).contains("\"models\""));
      }
    }
  }

  @Test
  void losesNoRequestWhenItsEntryIsCutOffOrItsAddressChanges(@TempDir Path files) throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    try (WanBed bed = WanBed.open()) {
      WanHost near = bed.addSite("a", WanLink.ofMillis(5)).addHost();
      WanHost far = bed.addSite("b", WanLink.ofMillis(80)).addHost();
      WanHost vehicle = bed.addNatSite("v", WanLink.ofMillis(5)).addHost();
      try (WanMesh mesh = WanMesh.create(checkout, List.of(near, far))) {
        mesh.startAll();
        mesh.node(2).pushDigits();
        mesh.awaitHolders("digits", 1);
        Path log = files.resolve("log");
        vehicle.start(
            log,
            mesh.commandLine(
                "connect",
                far.address(),
                "--ca=" + mesh.directory().resolve("ca.pem"),
                "--api-key-file=" + Files.writeString(files.resolve("key"), mesh.clientKey()),
                "--state=" + files.resolve("entries")));
        await()
            .atMost(LIMIT)
            .untilAsserted(() -> assertThat(log).content(UTF_8).contains("ready:"));
        HttpRequest request = digitRequest(vehicle.forward(WanNode.HTTP_PORT));
        awaitEntry(request, near);

        near.site().cut();
        awaitEntry(request, far);
        vehicle.changeAddress();
        awaitEntry(request, far);

        near.site().restore();
        awaitEntry(request, near);
        assertThat(files.resolve("entries")).content(UTF_8).contains(near.address());

        assertThatTheListFollowsPolicy(mesh.node(1));
      }
    }
  }

  private static void assertThatTheListFollowsPolicy(WanNode node) throws Exception {
    String policy =
        """
        {kind: Site, name: a, spec: {tier: edge, region: a, residencyZone: eu}}
        ---
        {kind: Tenant, name: default, spec: {models: [ledger]}}
        ---
        {kind: Model, name: ledger, spec: {versions: [1]}}
        ---
        {kind: Route, name: all, spec: {models: "*", residencyZones: [eu], repeatable: false}}
        """;
    // The voters may still be finding each other after the outage.
    await().atMost(LIMIT).ignoreExceptions().untilAsserted(() -> node.tryToApply(policy).orThrow());
    var entries = EntryServiceGrpc.newBlockingStub(node.client().channel());
    var request = ListEntriesRequest.newBuilder().setWantsList(true).build();

    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          EntryList list = entries.listEntries(request).getList();
          assertThat(list.getNodesList()).extracting(EntryNode::getSite).containsExactly("a");
          assertThat(list.getUnrepeatableModelsList()).containsExactly("ledger");
        });
  }

  private HttpRequest digitRequest(int port) throws IOException {
    return HttpRequest.newBuilder(
            URI.create("http://127.0.0.1:" + port + "/v2/models/digits/infer"))
        .header("Authorization", "Bearer placeholder")
        .POST(BodyPublishers.ofFile(checkout.sevenImage()))
        .timeout(LIMIT)
        .build();
  }

  /** Sends requests, which must all succeed, until the given host answers them. */
  private void awaitEntry(HttpRequest request, WanHost entry) {
    await().atMost(LIMIT).until(() -> entriesOfABurst(request), List.of(entry.address())::equals);
  }

  private List<String> entriesOfABurst(HttpRequest request) {
    // New connections, because an idle one may be closed just as it is used again.
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    List<CompletableFuture<HttpResponse<String>>> calls =
        Stream.generate(() -> http.sendAsync(request, BodyHandlers.ofString()))
            .limit(CALLERS)
            .toList();
    List<HttpResponse<String>> answers = calls.stream().map(CompletableFuture::join).toList();
    assertThat(answers)
        .allSatisfy(answer -> assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200));
    return answers.stream()
        .map(answer -> answer.headers().firstValue("rhizome-entry").orElseThrow())
        .map(address -> address.substring(0, address.indexOf(':')))
        .distinct()
        .toList();
  }
}
