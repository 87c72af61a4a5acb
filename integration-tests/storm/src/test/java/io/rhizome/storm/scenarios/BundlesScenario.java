// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.models.bundles.format.BundleHead;
import io.rhizome.node.models.bundles.format.BundleWriter;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.store.Digest;
import io.rhizome.storm.models.LinearModel;
import io.rhizome.storm.world.Http;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import io.rhizome.v1.BundleHeader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipOutputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;

/**
 * A ship with a voter and a follower loses its link. The head office goes on, and sends bundles by
 * hand. The link then returns. In the end a bundle brings a recovery.
 *
 * <p>Threat model: whoever finds or alters a bundle cannot "read its policy or its files", "change
 * a byte or a version unnoticed", "take a node back to older policy", or "have it taken at another
 * site".
 */
final class BundlesScenario implements Scenario {
  private static final int OFFICE = 1;
  private static final int VOTER = 3;
  private static final int FOLLOWER = 4;
  private static final List<Integer> SHIP = List.of(VOTER, FOLLOWER);
  private static final int MODEL_BYTES = 1 << 20;
  private static final String REQUEST =
      "{\"inputs\": [{\"name\": \"x\", \"datatype\": \"INT64\", \"shape\": [1], \"data\": [1]}]}";

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "ship1", "ship1")) {
      mesh.start();
      new Voyage(mesh).play();
    }
  }

  private static final class Voyage {
    private final ScriptedMesh mesh;
    private final SiteDocuments sites;
    private final Path stick;
    private String bridgeKey = "";

    Voyage(ScriptedMesh mesh) throws IOException {
      this.mesh = mesh;
      sites = new SiteDocuments(mesh);
      stick = Files.createDirectories(mesh.world().directory().resolve("stick"));
    }

    void play() throws Exception {
      leavePort();
      Path early = write("early", "--model", "scale,spare");
      Path bundle = changeEverythingAtTheOffice();
      badBundlesChangeNothing(bundle);
      aFullDiskLeavesNothing(bundle);
      theShipTakesItAndKeepsItOverRestarts(bundle);
      aLateBundleBringsOnlyWhatHelps(early);
      aNodeWaitsForTheCopiesOfABundle();
      residencyBindsBothEnds();
      aReleaseGoesToo();
      theLinkReturnsAndCarriesNoModel();
      aRevocationNeedsNoMajority();
      aBundleBringsARecoveryAndConfirmsPolicy();
      aLeafKeepsToItsExcerpt();
    }

    private void leavePort() throws Exception {
      mesh.operate(OFFICE, "node", "rights", "node-4", "--no-vote");
      mesh.eventually(() -> assertThat(mesh.voters()).containsExactly(OFFICE, 2, VOTER));
      mesh.apply(
          OFFICE,
          "{kind: Placement, name: aboard, spec: {model: scale, nodes: 'site = \"ship1\"', replicas: {min: 2, per: site}}}");
      bridgeKey = mesh.operate(OFFICE, "key", "create", "bridge").out().strip();
      push("scale", 1);
      mesh.awaitHolders("scale", 3);
      push("spare", 7);
      assertShipAnswers("scale", 1);
      link(false);
    }

    /** The ship knows neither the new mesh key nor the operator who signs. */
    private Path changeEverythingAtTheOffice() throws Exception {
      sites.writeSoon(OFFICE, "away");
      mesh.operate(OFFICE, "key", "rm", "bridge");
      mesh.operate(OFFICE, "mesh", "rotate-key");
      mesh.operate(OFFICE, "operator", "add", "second");
      push("scale", 2);
      Path file = stick.resolve("second");
      String key = mesh.mesh().operatorKey().resolveSibling("second.key").toString();
      // Node 2 lacks the model, and fetches it.
      mesh.eventually(() -> assertThat(mesh.copies(2, "scale", 2, "READY")).contains(OFFICE));
      mesh.run(
              "bundle",
              "write",
              file.toString(),
              "--site",
              "ship1",
              "--model",
              "scale",
              "--node",
              mesh.node(2).entry(),
              "--operator-key",
              key)
          .orThrow();
      assertThat(mesh.run("bundle", "show", file.toString()).orThrow().out())
          .contains("for site ship1", "scale version 2");
      assertThat(new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1))
          .doesNotContain(
              "MeshKey",
              new String(
                  model("scale", 2).bytes(), MODEL_BYTES / 2, 32, StandardCharsets.ISO_8859_1));
      return file;
    }

    private void badBundlesChangeNothing(Path file) throws Exception {
      byte[] whole = Files.readAllBytes(file);
      BundleHead head = BundleHead.read(ByteBuffer.wrap(whole));
      assertRefused(FOLLOWER, Arrays.copyOf(whole, whole.length / 2), "cut short");
      assertRefused(FOLLOWER, flip(whole, head.headBytes() + 9), "its policy does not match");
      assertRefused(FOLLOWER, flip(whole, whole.length / 2), "of scale version 2 does not match");
      assertRefused(FOLLOWER, flip(whole, whole.length - 1), "does not match its checksum");
      assertRefused(OFFICE, whole, "is for site 'ship1'");

      BundleHeader later =
          head.header().toBuilder().setPolicyVersion(head.header().getPolicyVersion() + 1).build();
      BundleHead altered =
          new BundleHead(head.signed().toBuilder().setHeader(later.toByteString()).build(), later);
      assertRefused(FOLLOWER, withHead(whole, altered), "changed after an operator had signed it");
      assertRefused(
          FOLLOWER,
          withHead(whole, BundleHead.sign(head.header(), Identity.generate())),
          "knows no operator");
      BundleHeader foreign = head.header().toBuilder().setMesh("other").build();
      assertRefused(
          FOLLOWER,
          withHead(whole, BundleHead.sign(foreign, Identity.generate())),
          "for another mesh");
      assertUnchanged();
    }

    private void aFullDiskLeavesNothing(Path file) throws Exception {
      mesh.node(FOLLOWER).disk().fillUpTo(MODEL_BYTES / 2);
      Program full = take(FOLLOWER, file);
      ScriptedMesh.assertFailed(full);
      assertThat(full.err()).contains("RESOURCE_EXHAUSTED");
      mesh.node(FOLLOWER).disk().makeRoom();
      assertUnchanged();
    }

    private void assertUnchanged() throws IOException {
      assertThat(model("scale", 2).isStoredAt(mesh.node(FOLLOWER))).isFalse();
      assertThat(mesh.node(FOLLOWER).directory().resolve("models/partial")).isEmptyDirectory();
      assertThat(mesh.node(FOLLOWER).directory().resolve("bundles")).doesNotExist();
      SHIP.forEach(i -> assertThat(infer(i, bridgeKey, "scale").status()).isEqualTo(200));
    }

    private void theShipTakesItAndKeepsItOverRestarts(Path file) throws Exception {
      assertThat(take(FOLLOWER, file).orThrow().out())
          .contains("took policy version", "took scale version 2: stored");
      assertThat(infer(FOLLOWER, bridgeKey, "scale").status()).isEqualTo(401);
      mesh.eventually(this::assertKeyIsDeleted);
      mesh.eventually(() -> assertThat(mesh.copies(VOTER, "scale", 2, "READY")).isEqualTo(SHIP));
      assertShipAnswers("scale", 2);
      assertThat(take(VOTER, file).err()).contains("has taken the bundle already");

      SHIP.forEach(mesh::kill);
      mesh.restart(SHIP);
      assertKeyIsDeleted();
      assertShipAnswers("scale", 2);
    }

    private void aLateBundleBringsOnlyWhatHelps(Path early) throws Exception {
      assertThat(take(VOTER, early).orThrow().out())
          .containsPattern("ignored policy version \\d+: this node has the newer version")
          .contains(
              "ignored scale version 1: the site has the newer version 2", "took spare version 1");
      assertShipAnswers("spare", 7);
      assertShipAnswers("scale", 2);
      assertKeyIsDeleted();

      mesh.operate(VOTER, "model", "unload", "spare");
      mesh.operate(VOTER, "model", "rm", "spare");
      mesh.eventually(() -> assertThat(mesh.copies(VOTER, "spare", 1, "STORED")).isEmpty());
      assertRefused(VOTER, Files.readAllBytes(early), "it was removed from the site");
    }

    /** The voter gets the offer while no copy shows. One then appears, and the other never does. */
    private void aNodeWaitsForTheCopiesOfABundle() throws Exception {
      mesh.kill(VOTER);
      push("gone", 8);
      push("slow", 6);
      sites.writeSoon(OFFICE, "gone");
      take(FOLLOWER, write("gone", "--model", "gone,slow")).orThrow();
      for (String model : List.of("gone", "slow")) {
        mesh.eventually(
            () -> assertThat(mesh.copies(FOLLOWER, model, 1, "READY")).contains(FOLLOWER));
        mesh.operate(FOLLOWER, "model", "unload", model);
        mesh.operate(FOLLOWER, "model", "rm", model);
      }
      int earlierLines = mesh.log(VOTER).size();

      mesh.restart(List.of(VOTER));
      mesh.world().pass(Duration.ofSeconds(3));
      take(FOLLOWER, write("slow", "--model", "slow")).orThrow();

      sites.awaitAt(SHIP, "gone");
      List<String> lines = mesh.log(VOTER).stream().skip(earlierLines).toList();
      assertThat(lines)
          .filteredOn(line -> line.startsWith("took bundle"))
          .isNotEmpty()
          .allMatch(line -> line.endsWith("and 1 items"));
      assertThat(lines)
          .filteredOn(line -> line.contains("no node of the site has it"))
          .singleElement()
          .asString()
          .startsWith("gone version 1");
    }

    private void residencyBindsBothEnds() throws Exception {
      push("payroll", 9);
      Path before = write("before-route", "--model", "payroll");
      mesh.apply(
          OFFICE, "{kind: Route, name: home, spec: {models: payroll, residencyZones: [eu]}}");
      Program refused = tryToWrite(stick.resolve("payroll"), "--model", "payroll");
      assertThat(refused.err()).contains("no node of site 'ship1' may hold", "residencyZones");
      assertThat(stick.resolve("payroll")).doesNotExist();

      take(FOLLOWER, write("route")).orThrow();
      assertRefused(FOLLOWER, Files.readAllBytes(before), "policy keeps it from this node");
      assertThat(model("payroll", 9).isStoredAt(mesh.node(FOLLOWER))).isFalse();
    }

    /** The release is for another platform, because no node of a storm can switch. */
    private void aReleaseGoesToo() throws IOException {
      assertThat(tryToWrite(stick.resolve("release"), "--release").err())
          .contains("policy names no release");
      Path archive = stick.resolveSibling("rhizome.tar");
      String jar = "lib/rhizome-node-cli-99.0.jar";
      ByteArrayOutputStream emptyJar = new ByteArrayOutputStream();
      new ZipOutputStream(emptyJar).close();
      try (TarArchiveOutputStream tar =
          new TarArchiveOutputStream(Files.newOutputStream(archive))) {
        for (String path :
            List.of("bin/rhizome", "bin/loader.sh", jar, "lib/a-windows-x86_64.jar")) {
          TarArchiveEntry entry = new TarArchiveEntry("rhizome/" + path);
          entry.setMode(0755);
          byte[] content =
              path.equals(jar) ? emptyJar.toByteArray() : path.getBytes(StandardCharsets.US_ASCII);
          entry.setSize(content.length);
          tar.putArchiveEntry(entry);
          tar.write(content);
          tar.closeArchiveEntry();
        }
      }
      mesh.operate(OFFICE, "upgrade", archive.toString(), "--no-wait");

      assertThat(take(FOLLOWER, write("release", "--release")).orThrow().out())
          .contains("took release 99.0 for windows-x86_64");
      String blob = "models/blobs/" + Digest.sha256(emptyJar.toByteArray());
      assertThat(mesh.node(FOLLOWER).directory().resolve(blob))
          .hasBinaryContent(emptyJar.toByteArray());
    }

    /** A bundle also spares a link that is up. */
    private void theLinkReturnsAndCarriesNoModel() throws Exception {
      double served = servedByOffice();
      link(true);
      mesh.awaitMembers();
      sites.writeSoon(FOLLOWER, "back");
      sites.awaitAt(mesh.all(), "back");
      mesh.awaitVoters(3);
      push("scale", 3);
      Path third = write("third", "--model", "scale:3");
      importSlowly(third);
      mesh.eventually(() -> assertThat(mesh.copies(OFFICE, "scale", 3, "READY")).containsAll(SHIP));
      mesh.world().pass(Duration.ofSeconds(70));

      mesh.eventually(() ->
          assertThat(mesh.copies(OFFICE, "scale", 1, "READY")).doesNotContainAnyElementsOf(SHIP));
      assertThat(mesh.copies(OFFICE, "scale", 3, "READY")).containsAll(SHIP);
      assertShipAnswers("scale", 3);
      assertKeyIsDeleted();
      assertThat(servedByOffice()).isEqualTo(served).isPositive();
      assertThat(mesh.admin(OFFICE, "problems").toString())
          .doesNotContain("policy-refused", "bundle-unfinished");
    }

    private void aBundleBringsARecoveryAndConfirmsPolicy() throws Exception {
      mesh.eventually(() -> mesh.operate(OFFICE, "policy", "recover", "--from", "node-1"));
      mesh.apply(OFFICE, "{kind: Route, name: fresh, spec: {models: scale, maxPolicyAge: 1m}}");
      take(VOTER, write("recovery")).orThrow();
      for (int i : SHIP) {
        mesh.eventually(
            () -> assertThat(mesh.json(i, "policy", "status").get("epoch").asLong()).isEqualTo(1));
        mesh.awaitOutput(i, "fresh", "policy", "ls", "Route");
        mesh.eventually(
            () -> assertThat(infer(i, mesh.mesh().key("client"), "scale").status()).isEqualTo(503));
      }
      assertThat(mesh.withRole("FOLLOWER")).isEqualTo(SHIP);

      assertThat(take(FOLLOWER, write("same")).orThrow().out()).contains("confirms the version");
      assertShipAnswers("scale", 3);
      link(true);
      sites.writeSoon(VOTER, "last");
      sites.awaitAt(mesh.running(), "last");
    }

    /** The file takes longer than the limit for callers without a key. The first attempt breaks. */
    private void importSlowly(Path file) throws Exception {
      mesh.mesh().uplink("ship1").bandwidth(500_000, Duration.ofMillis(100));
      List<String> words = importing(VOTER, file);
      Path partial = mesh.node(VOTER).directory().resolve("models/partial");
      Program pulled = new Program(mesh.world(), mesh.node(OFFICE).host(), words);
      mesh.eventually(() -> assertThat(partial).isNotEmptyDirectory());
      assertThat(take(VOTER, file).err()).contains("taking in another bundle");
      pulled.process().kill();
      mesh.eventually(() -> assertThat(partial).isEmptyDirectory());
      assertThat(model("scale", 3).isStoredAt(mesh.node(VOTER))).isFalse();

      new Program(mesh.world(), mesh.node(OFFICE).host(), words)
          .await(ScriptedMesh.LIMIT)
          .orThrow();
      mesh.mesh().uplink("ship1").bandwidth(0, Duration.ZERO);
    }

    private void aLeafKeepsToItsExcerpt() throws Exception {
      // Fewer than four priced sites are no leaves.
      for (int i = 1; i <= 4; i++) {
        mesh.apply(
            OFFICE,
            "{kind: Site, name: ship%d, spec: {tier: edge, region: sea, policyExcerpt: true, uplink: {pricePerGb: 8}}}"
                .formatted(i));
      }
      for (int i : SHIP) {
        mesh.eventually(
            () -> assertThat(FleetDutiesScenario.savedPolicy(mesh, i).isExcerpt()).isTrue());
      }
      link(false);
      mesh.operate(OFFICE, "token", "create");
      sites.write(OFFICE, "leaf");
      take(FOLLOWER, write("leaf")).orThrow();
      sites.awaitAt(SHIP, "leaf");
      for (int i : SHIP) {
        PolicySnapshot saved = FleetDutiesScenario.savedPolicy(mesh, i);
        assertThat(saved.get("Site", "leaf")).isPresent();
        assertThat(saved.list("Token")).isEmpty();
      }
      link(true);
      sites.write(OFFICE, "end");
      sites.awaitAt(SHIP, "end");
    }

    private void aRevocationNeedsNoMajority() throws Exception {
      String deckKey = mesh.operate(OFFICE, "key", "create", "deck").out().strip();
      for (int i : SHIP) {
        mesh.eventually(() -> ScriptedMesh.succeeded(infer(i, deckKey, "scale")));
      }
      link(false);
      mesh.kill(2);
      assertThat(mesh.tryToOperate(OFFICE, "key", "rm", "deck").err())
          .contains("commit is pending");

      assertThat(take(FOLLOWER, write("revocation")).orThrow().out())
          .contains("took revocations: 1 new");
      for (int i : SHIP) {
        mesh.eventually(() -> assertThat(infer(i, deckKey, "scale").status()).isEqualTo(401));
      }
    }

    private double servedByOffice() {
      return Stream.of(1, 2)
          .mapToDouble(i -> mesh.metric(i, "rhizome_transfer_bytes_total", "direction=\"out\""))
          .sum();
    }

    private void link(boolean up) {
      mesh.mesh().uplink("ship1").loss(up ? 0 : 1);
    }

    private static LinearModel model(String name, long factor) {
      return new LinearModel(name, factor, MODEL_BYTES);
    }

    private void push(String name, long factor) throws IOException {
      Path file =
          Files.write(stick.resolveSibling(name + factor + ".onnx"), model(name, factor).bytes());
      mesh.operate(OFFICE, "model", "push", file.toString(), "--name", name);
    }

    private Program tryToWrite(Path file, String... options) {
      Stream<String> words = Stream.of("bundle", "write", file.toString(), "--site", "ship1");
      return mesh.tryToOperate(
          OFFICE, Stream.concat(words, Stream.of(options)).toArray(String[]::new));
    }

    private Path write(String name, String... options) {
      tryToWrite(stick.resolve(name), options).orThrow();
      return stick.resolve(name);
    }

    /** Returns the words of an import with the mesh's CA, and without any key. */
    private List<String> importing(int node, Path file) {
      String ca = mesh.mesh().operatorKey().resolveSibling("ca.pem").toString();
      return List.of(
          "bundle", "import", file.toString(), "--node", mesh.node(node).entry(), "--ca", ca);
    }

    private Program take(int node, Path file) {
      return mesh.run(importing(node, file).toArray(String[]::new));
    }

    private void assertRefused(int node, byte[] bundle, String why) throws IOException {
      Program refused = take(node, Files.write(stick.resolve("bad"), bundle));
      ScriptedMesh.assertFailed(refused);
      assertThat(refused.err()).contains(why);
    }

    private static byte[] flip(byte[] bytes, int at) {
      byte[] changed = bytes.clone();
      changed[at] ^= 1;
      return changed;
    }

    /** Replaces the head, and mends the checksums. */
    private static byte[] withHead(byte[] bundle, BundleHead head) throws IOException {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      BundleWriter writer = new BundleWriter(head, out);
      int end = bundle.length - Digest.BYTES;
      writer.write(Arrays.copyOfRange(bundle, end - (int) head.bodyBytes(), end));
      writer.finish();
      return out.toByteArray();
    }

    private Http.Answer infer(int entry, String key, String model) {
      String url = mesh.mesh().url(mesh.node(entry), "/v2/models/" + model + "/infer");
      return mesh.mesh().http().post(url, key, REQUEST, Duration.ofSeconds(10));
    }

    private void assertKeyIsDeleted() {
      SHIP.forEach(i -> assertThat(infer(i, bridgeKey, "scale").status()).isEqualTo(401));
    }

    private void assertShipAnswers(String model, long factor) throws Exception {
      for (int i : SHIP) {
        mesh.eventually(() ->
            assertThat(
                    ScriptedMesh.succeeded(infer(i, mesh.mesh().key("client"), model))
                        .at("/outputs/0/data/0")
                        .asLong())
                .isEqualTo(factor));
      }
    }
  }
}
