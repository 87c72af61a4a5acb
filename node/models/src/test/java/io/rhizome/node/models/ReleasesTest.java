// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import static io.rhizome.node.models.Fakes.bytes;
import static io.rhizome.node.models.Fakes.done;
import static io.rhizome.node.models.Fakes.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.models.download.ModelPorts;
import io.rhizome.node.models.download.ReleaseHolders;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.DamagedFileException;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.release.Release;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReleasesTest {
  @TempDir private Path directory;
  private final Fakes.Membership membership = new Fakes.Membership();
  private final Fakes.Source source = new Fakes.Source();
  private final Set<Digest> wanted = ConcurrentHashMap.newKeySet();
  private final AtomicReference<String> label = new AtomicReference<>("");
  private Models models;

  @BeforeEach
  void openBesideAnInstallation() throws IOException {
    Path installed = directory.resolve("installed");
    Files.writeString(
        Files.createDirectories(installed.resolve("bin")).resolve("rhizome"), "launcher");
    Files.writeString(Files.createDirectories(installed.resolve("lib")).resolve("own.jar"), "old");
    models =
        Models.open(
            StateDirectory.open(directory.resolve("models")),
            ModelsConfig.DEFAULT,
            new ModelPorts(
                new Fakes.Engine(),
                source,
                Fakes::trusted,
                membership::view,
                FarMembers.none(),
                held -> {},
                () -> false,
                NodeRuntime.system()));
    models.releases().attach(label::set, installed, wanted::contains);
  }

  @AfterEach
  void close() {
    models.close();
  }

  private static Release.Entry entry(String content) {
    return new Release.Entry(content.length(), Digest.sha256(bytes(content)), true);
  }

  private static SignedManifest release(String jar, boolean byOperator) {
    Map<String, Release.Entry> files =
        Map.of(Release.LAUNCHER, entry("launcher"), "lib/own.jar", entry(jar));
    return Fakes.signed(
        new Release("0.6.0", "linux-x86_64", "", "", new TreeMap<>(files)), byOperator);
  }

  private SignedManifest push(String jar) throws Exception {
    try (Releases.Intake intake = models.releases().begin(release(jar, true))) {
      intake.write(ByteBuffer.wrap(bytes(jar)));
      return done(intake.finish());
    }
  }

  @Test
  void fetchesOnlyTheFilesThatDifferFromTheInstalledOnes() throws Exception {
    SignedManifest release = release("new", true);
    membership.releaseHolder(1, release);
    source.holder(1, release, "launcher", "new");

    done(models.releases().fetch(release.id()));

    assertThat(source.asked)
        .filteredOn(call -> call.startsWith("index"))
        .containsExactly("index of " + entry("new").stored().name() + " from 1");
    assertThat(label).hasValue(ReleaseHolders.encode(List.of(release.id())));
  }

  @Test
  void peersGetAReleaseButItIsNoModel() throws Exception {
    SignedManifest release = push("new");

    assertThat(models.exports().manifest(release.id())).isPresent();
    assertThat(models.exports().index(Fakes.node(0), entry("new").digest()).chunks()).hasSize(1);
    assertThat(models.resident()).isEmpty();
    assertThat(models.manifests()).isEmpty();
    assertThatThrownBy(() -> models.find(Release.NAME, 0)).hasMessageContaining("no model");
  }

  @Test
  void takesNoReleaseOfAStrangerAndNoModel() {
    SignedManifest foreign = release("new", false);
    membership.releaseHolder(1, foreign);
    source.holder(1, foreign, "new");

    assertThat(failure(models.releases().fetch(foreign.id())).code())
        .isEqualTo(ModelException.Code.UNTRUSTED);
    assertThatThrownBy(() -> models.releases().begin(foreign))
        .hasMessageContaining("no operator signed");
    assertThatThrownBy(() -> models.releases().begin(Fakes.signed("digits", 1)))
        .hasMessageContaining("no release");
  }

  @Test
  void wrongOrMissingBytesLeaveNothing() throws Exception {
    try (Releases.Intake intake = models.releases().begin(release("new", true))) {
      assertThatThrownBy(intake::finish).hasMessageContaining("was not sent");
      assertThatThrownBy(() -> intake.write(ByteBuffer.wrap(bytes("bad"))))
          .isInstanceOf(DamagedFileException.class);
    }

    assertThat(directory.resolve("models/blobs")).isEmptyDirectory();
    assertThat(models.releases().all()).isEmpty();
  }

  @Test
  void keepsTheWantedReleasesAndTheLatestOtherOne() throws Exception {
    SignedManifest running = push("one");
    wanted.add(running.id());
    var _ = push("two");
    SignedManifest latest = push("three");

    assertThat(models.releases().all())
        .extracting(SignedManifest::id)
        .containsExactlyInAnyOrder(running.id(), latest.id());
    done(models.releases().deleteUnwanted());
    assertThat(models.releases().all())
        .extracting(SignedManifest::id)
        .containsExactly(running.id());
  }

  @Test
  void fetchesADamagedFileAgain() throws Exception {
    SignedManifest release = push("new");
    Files.writeString(directory.resolve("models/blobs/" + entry("new").digest()), "rot");
    membership.releaseHolder(1, release);
    source.holder(1, release, "new");

    assertThatThrownBy(() -> models.releases().verifiedFiles(release))
        .isInstanceOf(DamagedFileException.class);
    done(models.releases().fetch(release.id()));

    assertThat(models.releases().verifiedFiles(release).resolve(entry("new").stored().name()))
        .hasContent("new");
  }
}
