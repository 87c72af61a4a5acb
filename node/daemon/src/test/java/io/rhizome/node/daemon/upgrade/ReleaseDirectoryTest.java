// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.rhizome.gossip.Residency;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.daemon.previous.StepBack;
import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.scheduler.upgrade.Turns;
import io.rhizome.store.Digest;
import io.rhizome.store.release.Release;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the real loader on a directory that this class writes, with shell scripts as releases. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
final class ReleaseDirectoryTest {
  private static final String CONFIRM = "mv \"$DIR\"/trial.* \"$DIR/current\"";
  private static final String SERVE = "while :; do : >\"$DIR/serving\"; sleep 0.05; done";
  private static final int LONG_SECONDS = 3600;

  private static final Digest MODEL = Digest.sha256(new byte[] {1});

  private static final UpgradeDocument UNDO =
      new UpgradeDocument(
          "{}",
          1,
          "{}",
          0,
          "attempt",
          "0.7.0",
          new TreeMap<>(),
          List.of(),
          Duration.ZERO,
          Duration.ZERO,
          "stop",
          true,
          null);

  @TempDir private Path root;
  private Path installed;
  private ReleaseDirectory directory;
  private @Nullable Process loader;

  @BeforeEach
  void install() throws IOException {
    installed = root.resolve("installed");
    directory = new ReleaseDirectory(root.resolve("a node/releases"));
    Files.createFile(
        Files.createDirectories(installed.resolve("lib")).resolve("rhizome-node-cli-0.5.0.jar"));
    Path bin = Files.createDirectories(installed.resolve("bin"));
    Files.copy(Path.of("../cli/src/main/dist/bin/loader.sh"), bin.resolve("loader.sh"));
    String probe =
        "[ \"$1\" != upgrade ] || { echo >>\"$LOG.probes\"; [ -e \"$LOG.down\" ] && exit 3; [ -e \"$LOG.proxy\" ] && exit 4; exit 0; }\n";
    Files.setPosixFilePermissions(
        Files.writeString(
            bin.resolve("rhizome"), "#!/bin/sh\n" + probe + "echo \"installed $*\" >>\"$LOG\"\n"),
        PosixFilePermissions.fromString("rwx------"));
  }

  @AfterEach
  void stopTheLoader() {
    if (loader != null) {
      loader.descendants().forEach(ProcessHandle::destroyForcibly);
      loader.destroyForcibly().onExit().join();
    }
  }

  /** Unpacks a release that logs its version, and then runs a script. Returns its name. */
  private String unpack(String version, String script) throws IOException {
    byte[] content =
        ("#!/bin/sh\necho " + version + " >>\"$LOG\"\n" + script + "\n")
            .getBytes(StandardCharsets.UTF_8);
    Release.Entry entry = new Release.Entry(content.length, Digest.sha256(content), true);
    Path stored = Files.createDirectories(root.resolve("store"));
    Files.write(stored.resolve(entry.stored().name()), content);
    directory.unpack(
        entry.digest(),
        new Release(version, "any", "", "", new TreeMap<>(Map.of(Release.LAUNCHER, entry))),
        stored);
    return ReleaseDirectory.nameOf(entry.digest());
  }

  private String beginTrial(String version, String previous, int seconds, String script)
      throws IOException {
    String name = unpack(version, script);
    directory.beginTrial(
        new SwitchRecord(
            name,
            version,
            previous,
            "",
            "0.5.0",
            "attempt",
            seconds,
            List.of("[::1]:1"),
            List.of(),
            List.of(),
            List.of(MODEL.toString()),
            false,
            Program.buildIn(installed),
            List.of()));
    return name;
  }

  private String makeCurrent(String version, String previous) throws IOException {
    String name = beginTrial(version, previous, LONG_SECONDS, "");
    directory.confirm();
    return name;
  }

  private Process start() throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
            "sh",
            installed.resolve("bin/loader.sh").toString(),
            directory.path().toString(),
            "up",
            "a b");
    builder
        .environment()
        .putAll(Map.of("LOG", root.resolve("log").toString(), "DIR", directory.path().toString()));
    loader =
        builder.redirectErrorStream(true).redirectOutput(root.resolve("output").toFile()).start();
    return loader;
  }

  /** Returns the releases that have started so far. */
  private List<String> awaitEnd(Process process) throws Exception {
    assertTrue(process.waitFor(Patience.LIMIT_SECONDS, TimeUnit.SECONDS), "the loader ends");
    return lines("log");
  }

  private List<String> lines(String file) throws IOException {
    return Files.exists(root.resolve(file)) ? Files.readAllLines(root.resolve(file)) : List.of();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofSeconds(Patience.LIMIT_SECONDS)).until(condition);
  }

  private StageReason cause() throws IOException {
    return directory.failure().orElseThrow().cause();
  }

  @Test
  void aReleaseThatConfirmsRunsFromThenOn() throws Exception {
    beginTrial("0.6.0", "", LONG_SECONDS, CONFIRM + " && exit " + Program.START_AGAIN + "; exit 7");

    Process process = start();

    assertThat(awaitEnd(process)).containsExactly("0.6.0", "0.6.0");
    assertThat(process.exitValue()).isEqualTo(7);
    assertThat(directory.outputs()).isEmpty();
    assertThat(directory.failure()).isEmpty();
  }

  @Test
  void aReleaseThatExitsGivesWayToTheOneBeforeAfterThreeStarts() throws Exception {
    beginTrial("0.7.0", makeCurrent("0.6.0", ""), LONG_SECONDS, "exit 1");

    assertThat(awaitEnd(start())).containsExactly("0.7.0", "0.7.0", "0.7.0", "0.6.0");
    assertThat(cause()).isEqualTo(StageReason.EXITS);
  }

  @Test
  void keepsTheExitStatusAndTheEndOfTheOutputOfEachStart() throws Exception {
    beginTrial("0.6.0", "", LONG_SECONDS, "seq 5000 >&2; echo cannot start >&2; exit 3");

    awaitEnd(start());

    assertThat(directory.outputs())
        .hasSize(3)
        .allSatisfy(output -> {
          assertThat(output.status()).isEqualTo("3");
          assertThat(output.lines()).endsWith("5000", "cannot start");
        });
    assertThat(directory.path().resolve("output.1.3")).hasSize(4096);
    assertThat(lines("output"))
        .hasSize(3 * 5001 + 1)
        .endsWith(
            "rhizome: release 0.6.0 failed its trial (exits); going back to the release before");

    directory.forgetTrials();
    assertThat(directory.outputs()).isEmpty();
  }

  @Test
  void aTrialRunsEvenIfItsOutputCannotBeKept() throws Exception {
    beginTrial("0.6.0", "", LONG_SECONDS, "echo out; echo err >&2; exit " + Program.MODELS_LOST);
    Files.createDirectory(directory.path().resolve("pipe.2"));

    assertThat(awaitEnd(start())).containsExactly("0.6.0", "installed up a b");
    assertThat(lines("output")).contains("out", "err");
    assertThat(directory.outputs()).isEmpty();
  }

  @Test
  void aReleaseThatLosesModelsGivesWayAtOnce() throws Exception {
    beginTrial("0.6.0", "", LONG_SECONDS, "exit " + Program.MODELS_LOST);

    assertThat(awaitEnd(start())).containsExactly("0.6.0", "installed up a b");
    assertThat(cause()).isEqualTo(StageReason.MODELS);
  }

  @Test
  void aReleaseThatHangsIsStopped() throws Exception {
    beginTrial("0.6.0", "", 1, "exec sleep 3600");

    assertThat(awaitEnd(start())).endsWith("installed up a b");
    assertThat(cause()).isEqualTo(StageReason.HANGS);
  }

  @Test
  @Tag("slow")
  void aReleaseWithoutPeersStaysWhileTheLinksAreDownAndGoesBackOnceTheyAreUp() throws Exception {
    beginTrial("0.6.0", "", 2, SERVE);
    Path down = Files.createFile(root.resolve("log.down"));
    Process process = start();

    await(() -> lines("log.probes").size() >= 3);
    assertThat(directory.trial()).isPresent();
    Files.delete(down);

    assertThat(awaitEnd(process)).containsExactly("0.6.0", "installed up a b");
    assertThat(cause()).isEqualTo(StageReason.NO_PEERS);
    assertThat(directory.failure().orElseThrow().isDoubtful()).isTrue();
  }

  @Test
  @Tag("slow")
  void aReleaseWithoutPeersIsNotBlamedAtOnceIfTheProbeCannotTell() throws Exception {
    beginTrial("0.6.0", "", 2, SERVE);
    Files.createFile(root.resolve("log.proxy"));

    assertThat(awaitEnd(start())).containsExactly("0.6.0", "installed up a b");
    ReleaseDirectory.Failure failure = directory.failure().orElseThrow();
    assertThat(failure.isDoubtful()).isTrue();
    SwitchRecord second =
        SwitchRecord.parse(failure.record().text() + "repeated=true\n").orElseThrow();
    assertThat(new ReleaseDirectory.Failure(second, failure.cause()).isDoubtful()).isFalse();
  }

  /** Starts the loader several times, and returns the releases that ran. */
  private List<String> start(int times) throws Exception {
    Files.deleteIfExists(root.resolve("log"));
    for (int i = 0; i < times; i++) {
      awaitEnd(start());
    }
    return lines("log");
  }

  @Test
  void aConfirmedReleaseFailsIfOnlyTheOneBeforeServes() throws Exception {
    String before = makeCurrent("0.6.0", "");
    makeCurrent("0.7.0", before);

    assertThat(start(4)).containsExactly("0.7.0", "0.7.0", "0.7.0", "0.6.0");
    assertThat(directory.failure()).isEmpty();
    assertThat(directory.noteStarted(before)).isTrue();
    assertThat(start(5)).containsExactly("0.7.0", "0.7.0", "0.7.0", "0.6.0", "0.6.0");
    assertThat(directory.noteStarted(before)).isFalse();
    assertThat(cause()).isEqualTo(StageReason.RESTARTS);

    makeCurrent("0.8.0", before);
    assertThat(start(1)).containsExactly("0.8.0");
    assertThat(directory.failure()).isEmpty();
  }

  @Test
  void aFaultThatStopsEveryReleaseLeavesTheCurrentOneInPlace() throws Exception {
    String current = makeCurrent("0.6.0", "");
    List<String> round = List.of("0.6.0", "0.6.0", "0.6.0", "installed up a b");
    assertThat(start(4)).isEqualTo(round);
    assertThat(start(4)).isEqualTo(round);

    // The fault ends while the release before runs.
    assertThat(directory.noteStarted("")).isTrue();
    assertThat(start(1)).containsExactly("0.6.0");
    assertThat(directory.noteStarted(current)).isFalse();
    assertThat(start(3)).containsOnly("0.6.0");
    assertThat(directory.failure()).isEmpty();
  }

  @Test
  void aConfirmedReleaseTakesThePlaceOfTheLoadersProcess() throws Exception {
    beginTrial("0.6.0", "", LONG_SECONDS, "echo $$ >>\"$LOG\"");
    directory.confirm();

    Process process = start();

    assertThat(awaitEnd(process)).containsExactly("0.6.0", Long.toString(process.pid()));
  }

  @Test
  void nothingRunsFromTheDirectoryOfAnotherUser() throws Exception {
    makeCurrent("0.6.0", "");
    if (Files.getAttribute(root, "unix:uid").equals(0)) {
      Files.setAttribute(directory.path(), "unix:uid", 65534);
    } else {
      directory = new ReleaseDirectory(root.getRoot());
    }

    assertThat(awaitEnd(start())).isEmpty();
    assertThat(root.resolve("output")).content().contains("belongs to another user");
  }

  @Test
  void aReleaseMustServeTheModelsOfTheOneBeforeEvenIfItFindsNoneToLoad() throws Exception {
    beginTrial("0.6.0", "", LONG_SECONDS, "");
    SwitchRecord record = directory.trial().orElseThrow();
    Residency stored = new Residency("m", 1, MODEL.toString(), Residency.State.STORED);

    assertThat(Trial.hasLostModels(directory, record, List.of(), List.of())).isTrue();
    assertThat(Trial.hasLostModels(directory, record, List.of(stored), List.of())).isTrue();
    assertThat(
            Trial.hasLostModels(
                directory, record, List.of(stored.in(Residency.State.EVICTED)), List.of()))
        .isFalse();
    // Before a later start, the model may have been unloaded on purpose.
    assertThat(Trial.hasLostModels(directory, record, List.of(stored), List.of())).isFalse();
    assertThat(Trial.hasLostModels(directory, record, List.of(stored), List.of(MODEL))).isTrue();
  }

  @Test
  void aStopByTheOwnerCountsAsNoStart() throws Exception {
    beginTrial("0.6.0", "", LONG_SECONDS, SERVE);
    Process process = start();
    await(() -> Files.exists(directory.path().resolve("serving")));

    process.destroy();

    assertThat(awaitEnd(process)).containsExactly("0.6.0");
    assertThat(directory.path().resolve("trial.0")).exists();
  }

  @Test
  void aReleaseThatThreeStartsDidNotConfirmIsNotStartedAgain() throws Exception {
    beginTrial("0.6.0", "", LONG_SECONDS, "");
    Files.move(directory.path().resolve("trial.0"), directory.path().resolve("trial.3"));

    assertThat(awaitEnd(start())).containsExactly("installed up a b");
    assertThat(cause()).isEqualTo(StageReason.INTERRUPTED);
  }

  @Test
  void noDamagedReleaseRuns() throws Exception {
    String current = makeCurrent("0.7.0", makeCurrent("0.6.0", ""));
    String tried = beginTrial("0.8.0", current, LONG_SECONDS, "");
    for (String name : List.of(current, tried)) {
      Files.writeString(
          directory.path().resolve(name + "/bin/rhizome"), "# rot\n", StandardOpenOption.APPEND);
    }

    assertThat(awaitEnd(start())).containsExactly("0.6.0");
    assertThat(cause()).isEqualTo(StageReason.DAMAGED);
  }

  @Test
  void damagedRecordsLeaveTheInstalledRelease() throws Exception {
    makeCurrent("0.6.0", "");
    Files.write(directory.path().resolve("current"), new byte[64]);
    Files.writeString(directory.path().resolve("trial.1"), "release=../..\n");

    assertThat(directory.overrides(installed)).isTrue();
    assertThat(awaitEnd(start())).containsExactly("installed up a b");
    assertThat(directory.failure()).isEmpty();
  }

  @Test
  void aPackageThatTheOwnerInstallsTakesOverUnlessItIsOlder() throws Exception {
    makeCurrent("0.6.0", "");
    Path lib = installed.resolve("lib");

    Files.move(
        lib.resolve("rhizome-node-cli-0.5.0.jar"), lib.resolve("rhizome-node-cli-0.5.1.jar"));
    assertThat(directory.overrides(installed)).isTrue();
    Files.move(
        lib.resolve("rhizome-node-cli-0.5.1.jar"), lib.resolve("rhizome-node-cli-0.6.1.jar"));
    assertThat(directory.overrides(installed)).isFalse();
    assertThat(directory.path().resolve("current")).doesNotExist();
  }

  @Test
  void keepsOnlyTheCurrentReleaseAndTheOneBefore() throws Exception {
    String before = makeCurrent("0.7.0", makeCurrent("0.6.0", ""));
    String current = makeCurrent("0.8.0", before);
    unpack("0.9.0", "");

    directory.deleteExcept(Set.of());

    assertThat(directory.path().toFile().list())
        .containsExactlyInAnyOrder("current", "starts.0", before, current);
  }

  @Test
  void anotherBuildOfTheSameVersionTakesOverOnceItIsInstalled() throws Exception {
    makeCurrent("0.5.0", "");
    assertThat(directory.overrides(installed)).isTrue();

    Files.writeString(installed.resolve("lib/rhizome-node-cli-0.5.0.jar"), "another build");

    assertThat(directory.overrides(installed)).isFalse();
  }

  @Test
  void aConfirmedReleaseGivesWayToTheOneBefore() throws Exception {
    String before = makeCurrent("0.6.0", "");
    Files.createFile(
        Files.createDirectory(directory.path().resolve(before + "/lib"))
            .resolve("rhizome-node-cli-0.6.0.jar"));
    makeCurrent("0.7.0", before);

    directory.goBack(StageReason.NONE);
    assertThat(start(1)).containsExactly("0.6.0");
    assertThat(directory.failure()).isEmpty();

    directory.goBack(StageReason.REQUESTS);
    assertThat(start(1)).containsExactly("installed up a b");
    assertThat(cause()).isEqualTo(StageReason.REQUESTS);
  }

  @Test
  void aFailureAfterAResumeCountsForTheNewAttempt() throws Exception {
    makeCurrent("0.6.0", "");

    directory.assignTo("resumed");
    directory.goBack(StageReason.EXITS);

    assertThat(directory.failure().orElseThrow().record().attempt()).isEqualTo("resumed");
    assertThat(start(1)).containsExactly("installed up a b");
  }

  @Test
  void noReleaseGetsDataThatItCannotRead() throws Exception {
    makeCurrent("0.7.0", "");
    DataStamp stamp = new DataStamp(StateDirectory.open(directory.path().resolveSibling("")));
    assertThat(directory.canGoBack(installed)).isTrue();

    stamp.raise("0.7.0");
    stamp.raise("0.6.0");

    assertThat(directory.canGoBack(installed)).isFalse();
    stamp.requireReadableBy("0.7.0-rc1");
    assertThatThrownBy(() -> stamp.requireReadableBy("0.6.0"))
        .hasMessageContaining("needs release 0.7.0 or newer, and this is 0.6.0");
  }

  @Test
  void aWaitingUndoEndsOnceTheUpgradeIsFinishedEvenIfTheStampIsNotWritten() throws Exception {
    makeCurrent("0.7.0", "");
    AtomicBoolean finished = new AtomicBoolean();
    ReleaseDirectory releases = new ReleaseDirectory(directory.path(), finished::get);
    ReleaseSwitch undo = waitingUndo(releases);
    assertThat(releases.canGoBack(installed)).isTrue();

    finished.set(true);
    undo.proceed(UNDO, false, System.nanoTime());

    assertThat(undo.stage()).isEqualTo(Stage.DONE);
    assertThat(undo.cause()).isEqualTo(StageReason.NO_WAY_BACK);
    assertThat(releases.isReadableBy("0.6.0")).isFalse();
    assertThat(releases.isReadableBy("0.7.0")).isTrue();
  }

  @SuppressWarnings("NullAway") // A switch that waits uses no peers and no models.
  private ReleaseSwitch waitingUndo(ReleaseDirectory releases) {
    ReleaseSwitch.Parts parts =
        new ReleaseSwitch.Parts(
            null,
            null,
            releases,
            null,
            null,
            () -> false,
            () -> false,
            new StepBack(() -> true, () -> true, () -> true),
            NodeRuntime.system(),
            Runnable::run,
            status -> {});
    return new ReleaseSwitch(
        parts,
        new Turns(new TreeMap<>(), false),
        Runnable::run,
        new Program(installed, installed),
        UNDO,
        MODEL);
  }

  private Probation serve(String release, String boot) throws IOException {
    Probation probation = Probation.find(directory, release, boot).orElseThrow();
    probation.onServing(0);
    return probation;
  }

  @Test
  void crashesCountForSomeHoursOfServiceButStopsAndLossesOfPowerDoNot() throws Exception {
    String release = makeCurrent("0.6.0", "");
    Probation.prepare(directory, release);

    serve(release, "a").onStop();
    assertThat(serve(release, "a").crashes()).isZero();
    assertThat(serve(release, "b").crashes()).isZero();
    assertThat(serve(release, "b").crashes()).isOne();
    serve(release, "b").onServing(Probation.LENGTH.toNanos() / 2);
    Probation last = serve(release, "b");
    assertThat(last.crashes()).isEqualTo(3);

    last.onServing(Probation.LENGTH.toNanos() / 2);
    assertThat(Probation.find(directory, release, "b")).isEmpty();
  }
}
