// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.node.policy.resources.UpgradeStep;
import io.rhizome.store.Digest;
import io.rhizome.store.DiskReserve;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.FileTrees;
import io.rhizome.store.Housekeeping;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.store.release.Release;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory {@code releases} of a node, which it shares with {@code bin/loader.sh}.
 *
 * <pre>
 * ID/            a release, with its digests in SHA256SUMS; it gets this name once it is whole
 * trial.N        the release to try, of which the loader has counted N starts
 * current        the release that has confirmed; without it, the installed one runs
 * failed.CAUSE   the release that the loader, or the release itself, has given up
 * output.N.EXIT  the end of the output of start N on trial; EXIT is its exit status, once known
 * serving        made by a release on trial while it serves, and deleted by the loader
 * loaded         made by a release on trial once it has loaded the models of the one before
 * starts.N       the starts of the current release since it last served: 0 to 3, then
 *   starts.check   the release before runs; if it serves, it goes on with 4, else the loader with 1
 *   starts.4 to 7  the current release gets three more starts
 *   starts.failed  the release before runs from now on
 * probation.*    the first hours of the current release: see {@link Probation}
 * </pre>
 *
 * <p>One {@link SwitchRecord} is written as {@code trial.0}, and from then on only renamed. So a
 * loss of power leaves one of these states, and a full disk prevents none of the later steps.
 * Thread-safe. Blocks.
 */
public final class ReleaseDirectory {
  /** The name of the directory within the node's. */
  public static final String NAME = "releases";

  private static final Logger log = LoggerFactory.getLogger(ReleaseDirectory.class);
  private static final String CURRENT = "current";
  private static final String TRIAL = "trial.";
  private static final String FAILED = "failed.";
  private static final String SERVING = "serving";
  private static final String LOADED = "loaded";
  private static final String STARTS = "starts.";
  private static final String OUTPUT = "output.";
  private static final int MAX_OUTPUT_BYTES = 4096;

  /** Three starts fit into the 100 lines that {@code rhizome node logs} prints. */
  private static final int MAX_OUTPUT_LINES = 20;

  private static final String SUMS = "SHA256SUMS";

  private final Path path;
  private final BooleanSupplier upgradeFinished;

  /** A release that the loader has given up. */
  record Failure(SwitchRecord record, StageReason cause) {
    /** True if an outage may have been at fault, so that the release gets a second trial. */
    boolean isDoubtful() {
      return (cause == StageReason.ISOLATED || cause == StageReason.NO_PEERS) && !record.repeated();
    }
  }

  /**
   * What the loader has kept of one start on trial.
   *
   * @param status the exit status; empty if the loader ended first
   * @param lines the last lines of standard output and standard error
   */
  record Output(String start, String status, List<String> lines) {}

  public ReleaseDirectory(Path path) {
    this(path, () -> false);
  }

  /** A running node knows of a finished upgrade before its {@link DataStamp} is on the disk. */
  public ReleaseDirectory(Path path, BooleanSupplier upgradeFinished) {
    this.upgradeFinished = upgradeFinished;
    this.path = path;
  }

  public Path path() {
    return path;
  }

  /** The name of a release's directory. */
  static String nameOf(Digest release) {
    return release.toString().substring(0, 16);
  }

  /**
   * Returns whether the loader must choose the release to start. A package that the owner has
   * installed since the switch takes over, unless it is older.
   */
  public boolean overrides(Path installation) throws IOException {
    boolean overrides = false;
    for (Path file : Stream.concat(list(CURRENT).stream(), list(TRIAL).stream()).toList()) {
      String installed = Program.versionIn(installation);
      String build = Program.buildIn(installation);
      Optional<SwitchRecord> replaced =
          read(file)
              .filter(record ->
                  (!record.installed().equals(installed)
                          || !(record.build().isEmpty() || record.build().equals(build)))
                      && Release.compareVersions(installed, record.version()) >= 0);
      if (replaced.isPresent()) {
        log.info(
            "the installed release {} takes the place of release {}",
            installed,
            replaced.get().version());
        Housekeeping.attempt(() -> Files.deleteIfExists(file));
      } else {
        overrides = true;
      }
    }
    return overrides;
  }

  /**
   * Makes the directory of a release, unless a whole one exists. Its files are hard links into the
   * store if the disk allows that, and so take no further space.
   *
   * @param stored has the verified files under their names in the manifest
   */
  synchronized void unpack(Digest id, Release release, Path stored) throws IOException {
    Path target = path.resolve(nameOf(id));
    if (Files.exists(target.resolve(SUMS))
        && Files.readString(target.resolve(SUMS), StandardCharsets.ISO_8859_1).equals(sums(release))
        && has(target, release)) {
      return;
    }
    Path draft = path.resolve("draft");
    FileTrees.delete(draft);
    try {
      for (var file : release.files().entrySet()) {
        place(draft.resolve(file.getKey()), file.getValue(), stored);
      }
      DurableFiles.replace(draft.resolve(SUMS), sums(release).getBytes(StandardCharsets.US_ASCII));
      try (Stream<Path> all = Files.walk(draft)) {
        for (Path directory : all.filter(Files::isDirectory).toList()) {
          DirectoryEntries.force(directory);
        }
      }
      FileTrees.delete(target);
      rename(draft, target);
      DurableFiles.forceDirectory(path);
    } finally {
      FileTrees.delete(draft);
    }
  }

  private static String sums(Release release) {
    StringBuilder sums = new StringBuilder();
    release
        .files()
        .forEach(
            (name, entry) -> sums.append(entry.digest()).append("  ").append(name).append('\n'));
    return sums.toString();
  }

  private static void place(Path file, Release.Entry entry, Path stored) throws IOException {
    Files.createDirectories(file.resolveSibling(""));
    if (entry.bytes() == 0) {
      Files.createFile(file);
    } else {
      Path content = stored.resolve(entry.stored().name()).toRealPath();
      try {
        Files.createLink(file, content);
      } catch (FileSystemException | UnsupportedOperationException noHardLink) {
        DiskReserve.of(file).require(entry.bytes());
        Files.copy(content, file);
      }
    }
    if (entry.executable()) {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }
    try (FileChannel channel = FileChannel.open(file)) {
      channel.force(true);
    }
  }

  /** True if a directory has every file of a release. */
  static boolean has(Path home, Release release) throws IOException {
    for (var file : release.files().entrySet()) {
      Path found = home.resolve(file.getKey());
      if (!Files.isRegularFile(found)
          || Files.size(found) != file.getValue().bytes()
          || (file.getValue().executable() && !Files.isExecutable(found))) {
        return false;
      }
    }
    for (var file : release.files().entrySet()) {
      MessageDigest sha256 = Digest.newSha256();
      try (InputStream in =
          new DigestInputStream(Files.newInputStream(home.resolve(file.getKey())), sha256)) {
        in.transferTo(OutputStream.nullOutputStream());
      }
      if (!Digest.of(sha256.digest()).equals(file.getValue().digest())) {
        return false;
      }
    }
    return true;
  }

  /** Makes the loader try a release at the next start. */
  void beginTrial(SwitchRecord record) throws IOException {
    forgetTrials();
    if (list(STARTS).isEmpty()) {
      Files.createFile(path.resolve(STARTS + 0));
    }
    DurableFiles.replacePrivate(path.resolve(TRIAL + 0), record.text());
  }

  /** The release that the loader is trying, or is about to. */
  Optional<SwitchRecord> trial() throws IOException {
    return first(TRIAL);
  }

  /** True if a release has yet to confirm. */
  public boolean hasTrial() throws IOException {
    return !list(TRIAL).isEmpty();
  }

  /** The release that has confirmed. */
  Optional<SwitchRecord> current() throws IOException {
    return first(CURRENT);
  }

  /** True if the release before the current one is on the disk, and reads the node's data. */
  boolean canGoBack(Path installation) throws IOException {
    Optional<Path> home =
        current()
            .map(record ->
                record.previous().isEmpty() ? installation : path.resolve(record.previous()));
    return home.isPresent()
        && Files.isDirectory(home.get().resolve("lib"))
        && isReadableBy(Program.versionIn(home.get()));
  }

  /** True if a release of this version reads the node's data. */
  boolean isReadableBy(String version) {
    return !(upgradeFinished.getAsBoolean() && UpgradeStep.isBeforeThisRelease(version))
        && DataStamp.inspect(path.resolveSibling("")).allows(version);
  }

  /**
   * Makes the loader start the release before the current one from now on.
   *
   * @param fault the failure that the node then reports; {@link StageReason#NONE} for none
   */
  void goBack(StageReason fault) throws IOException {
    SwitchRecord record = current().orElseThrow(() -> new IOException("no release is current"));
    Path failed = path.resolve(FAILED + fault.word());
    if (!record.previous().isEmpty()) {
      SwitchRecord before = record.ofPrevious(Program.versionIn(path.resolve(record.previous())));
      try {
        if (fault != StageReason.NONE) {
          DurableFiles.replacePrivate(failed, record.text());
        }
        DurableFiles.replacePrivate(path.resolve(CURRENT), before.text());
        resetStarts();
      } catch (IOException diskFull) {
        abandon();
      }
    } else if (fault != StageReason.NONE) {
      rename(path.resolve(CURRENT), failed);
    } else {
      Files.delete(path.resolve(CURRENT));
      DurableFiles.forceDirectory(path.resolve(CURRENT));
    }
  }

  /**
   * Makes a failure of the current release count for this attempt, which resumed an earlier one.
   */
  void assignTo(String attempt) throws IOException {
    Optional<SwitchRecord> earlier = current().filter(record -> !record.attempt().equals(attempt));
    if (earlier.isPresent()) {
      DurableFiles.replacePrivate(path.resolve(CURRENT), earlier.get().withAttempt(attempt).text());
    }
  }

  /** Gives the current release up as the loader does, which needs no space. */
  void abandon() throws IOException {
    Path failed = path.resolve(STARTS + "failed");
    List<Path> counters = list(STARTS);
    rename(counters.isEmpty() ? Files.createFile(failed) : counters.get(0), failed);
  }

  /** Tells the loader that the release on trial serves. */
  void noteServing() throws IOException {
    Path mark = path.resolve(SERVING);
    if (!Files.exists(mark)) {
      Files.createFile(mark);
    }
  }

  /** True if an earlier start of the release on trial has loaded the models of the one before. */
  boolean hasLoadedModels() {
    return Files.exists(path.resolve(LOADED));
  }

  /** Without this note, as on a full disk, the next start only compares the models again. */
  void noteLoadedModels() {
    try {
      Files.createFile(path.resolve(LOADED));
    } catch (IOException e) {
      log.debug("cannot note that the models are loaded", e);
    }
  }

  /**
   * Tells the loader that a start without a trial has come to serve.
   *
   * @param running the name of the running release; empty for the installed one
   * @return true if this release ran only as a check, and the current one must now start again
   */
  boolean noteStarted(String running) throws IOException {
    Optional<SwitchRecord> current = first(CURRENT);
    Path check = path.resolve(STARTS + "check");
    if (current.isPresent() && current.get().release().equals(running)) {
      resetStarts();
    } else if (current.isPresent() && Files.exists(check)) {
      rename(check, path.resolve(STARTS + 4));
      return true;
    }
    return false;
  }

  private void resetStarts() throws IOException {
    for (Path counter : list(STARTS)) {
      rename(counter, path.resolve(STARTS + 0));
    }
  }

  /** Makes the release on trial the current one. Fails if the loader has just given it up. */
  void confirm() throws IOException {
    List<Path> trials = list(TRIAL);
    if (trials.isEmpty()) {
      throw new IOException("the loader has ended the trial");
    }
    resetStarts();
    rename(trials.get(0), path.resolve(CURRENT));
    Files.deleteIfExists(path.resolve(SERVING));
    Files.deleteIfExists(path.resolve(LOADED));
  }

  Optional<Failure> failure() throws IOException {
    List<Path> files = list(FAILED);
    if (files.isEmpty()) {
      return abandoned().map(record -> new Failure(record, StageReason.RESTARTS));
    }
    StageReason cause =
        StageReason.ofWord(String.valueOf(files.get(0).getFileName()).substring(FAILED.length()));
    return read(files.get(0)).map(record -> new Failure(record, cause));
  }

  /** The current release, if the loader has given it up. */
  Optional<SwitchRecord> abandoned() throws IOException {
    return Files.exists(path.resolve(STARTS + "failed")) ? first(CURRENT) : Optional.empty();
  }

  /** The outputs of the last trial, in the order of its starts. */
  List<Output> outputs() throws IOException {
    List<Output> outputs = new ArrayList<>();
    for (Path file : list(OUTPUT)) {
      String[] name = String.valueOf(file.getFileName()).split("\\.", 3);
      try (InputStream in = Files.newInputStream(file)) {
        List<String> lines =
            new String(in.readNBytes(MAX_OUTPUT_BYTES), StandardCharsets.UTF_8).lines().toList();
        outputs.add(
            new Output(
                name[1],
                name.length > 2 ? name[2] : "",
                lines.subList(Math.max(0, lines.size() - MAX_OUTPUT_LINES), lines.size())));
      }
    }
    return outputs;
  }

  void deleteOutputs() throws IOException {
    for (Path file : list(OUTPUT)) {
      Files.deleteIfExists(file);
    }
  }

  /** Deletes the records of trials, failed or unfinished. */
  void forgetTrials() throws IOException {
    deleteOutputs();
    Files.deleteIfExists(path.resolve(LOADED));
    for (Path file : Stream.concat(list(TRIAL).stream(), list(FAILED).stream()).toList()) {
      Files.deleteIfExists(file);
    }
  }

  /** Deletes all releases but the named ones, the current one, and the one before that. */
  synchronized void deleteExcept(Set<String> names) throws IOException {
    Set<String> kept = new TreeSet<>(names);
    first(CURRENT)
        .ifPresent(current -> kept.addAll(List.of(current.release(), current.previous())));
    trial().ifPresent(trial -> kept.add(trial.release()));
    for (Path entry : list("")) {
      if (Files.isDirectory(entry) && !kept.contains(String.valueOf(entry.getFileName()))) {
        FileTrees.delete(entry);
      }
    }
  }

  private Optional<SwitchRecord> first(String prefix) throws IOException {
    List<Path> files = list(prefix);
    return files.isEmpty() ? Optional.empty() : read(files.get(0));
  }

  /**
   * An unreadable record counts as a damaged one, so that it cannot keep the node from starting.
   */
  private static Optional<SwitchRecord> read(Path file) {
    try {
      return SwitchRecord.parse(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
    } catch (IOException e) {
      log.warn("cannot read {}: {}", file, e.toString());
      return Optional.empty();
    }
  }

  List<Path> list(String prefix) throws IOException {
    if (!Files.isDirectory(path)) {
      return List.of();
    }
    try (Stream<Path> entries = Files.list(path)) {
      return entries
          .filter(entry -> String.valueOf(entry.getFileName()).startsWith(prefix))
          .sorted()
          .toList();
    }
  }

  static void rename(Path from, Path to) throws IOException {
    DirectoryEntries.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceDirectory(to);
  }
}
