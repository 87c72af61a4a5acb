// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.release;

import io.rhizome.store.Datatype;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.TensorSpec;
import java.lang.module.ModuleDescriptor;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The program of one release for one platform.
 *
 * @param version the release's number, such as {@code 0.5.1}
 * @param platform such as {@code linux-x86_64}
 * @param downgradeFrom the newest release that this older one may replace; else empty
 * @param oldestReplaceable the oldest release that reads all that this one writes, so that a node
 *     can go back to it; empty for any
 * @param files the files by their paths below the installation's directory
 */
public record Release(
    String version,
    String platform,
    String downgradeFrom,
    String oldestReplaceable,
    SortedMap<String, Entry> files) {
  /** The name in the manifest of every release. No model may have it. */
  public static final String NAME = SignedManifest.RELEASE_NAME;

  /** The path of the script that starts a release. */
  public static final String LAUNCHER = "bin/rhizome";

  /** A package has about 350 files. The manifest of this many still fits in one message. */
  public static final int MAX_FILES = 1000;

  private static final String ENGINE = SignedManifest.RELEASE_ENGINE;
  private static final String FILE = "file:";
  private static final String EXECUTABLE = "x:";
  private static final int FILE_NAME_LENGTH = 16;
  private static final Pattern MAIN_JAR =
      Pattern.compile("rhizome-node-cli-([0-9].*?)(-SNAPSHOT)?\\.jar");
  private static final Pattern VERSION =
      Pattern.compile("[0-9]{1,9}(\\.[0-9]{1,9}){1,3}(-[A-Za-z0-9.]{0,15}[A-Za-z0-9])?");
  private static final Pattern PATH =
      Pattern.compile(
          "(bin|lib|runtime)(/\\w[\\w.+-]{0,127}){1,8}|LICENSE|COMPONENTS[\\w.-]{0,32}");
  private static final Digest OF_NOTHING = Digest.sha256(new byte[0]);

  /** A manifest needs an input and an output. */
  private static final List<TensorSpec> NO_TENSORS =
      List.of(new TensorSpec("none", Datatype.BYTES, List.of(1L)));

  /**
   * An entry describes one file of a release: its size, its digest and whether it is executable.
   */
  public record Entry(long bytes, Digest digest, boolean executable) {
    /** The file in the store. Equal contents have one name. */
    public Manifest.File stored() {
      return new Manifest.File(digest.toString().substring(0, FILE_NAME_LENGTH), bytes, digest);
    }
  }

  /** Throws {@link IllegalArgumentException} if a field is invalid. */
  public Release {
    requireVersion("version", version);
    if (!downgradeFrom.isEmpty()) {
      requireVersion("the version to downgrade from", downgradeFrom);
    }
    if (!oldestReplaceable.isEmpty()) {
      requireVersion("the oldest replaceable version", oldestReplaceable);
    }
    Manifest.requireName("platform", platform);
    if (files.size() > MAX_FILES) {
      throw new IllegalArgumentException(
          "a release has at most %d files, not %d".formatted(MAX_FILES, files.size()));
    }
    for (String path : files.keySet()) {
      if (!isPath(path)) {
        throw new IllegalArgumentException("a release cannot have the file '" + path + "'");
      }
    }
    Entry launcher = files.get(LAUNCHER);
    if (launcher == null || !launcher.executable()) {
      throw new IllegalArgumentException("a release needs the executable file " + LAUNCHER);
    }
    files = Collections.unmodifiableSortedMap(new TreeMap<>(files));
  }

  private static void requireVersion(String what, String text) {
    if (!isVersion(text)) {
      throw new IllegalArgumentException(
          "%s must be a number such as 0.5.1, not '%s'".formatted(what, text));
    }
  }

  /** True if a text is the number of a release. */
  public static boolean isVersion(String text) {
    return VERSION.matcher(text).matches();
  }

  /** True if a release may have a file at this path. No such path leaves its directory. */
  public static boolean isPath(String path) {
    return PATH.matcher(path).matches();
  }

  /** Compares the numbers of two releases. {@code 0.6.0-rc1} comes before {@code 0.6.0}. */
  public static int compareVersions(String one, String other) {
    return ModuleDescriptor.Version.parse(one).compareTo(ModuleDescriptor.Version.parse(other));
  }

  /** True if a node that runs this version may switch to the release. */
  public boolean mayReplace(String running) {
    return !isTooNewFor(running)
        && (compareVersions(running, version) <= 0
            || (!downgradeFrom.isEmpty() && compareVersions(running, downgradeFrom) <= 0));
  }

  /**
   * True if a node could not go back to this version. {@code 0.6.0-rc1} counts as {@code 0.6.0}.
   */
  public boolean isTooNewFor(String running) {
    return !oldestReplaceable.isEmpty()
        && compareVersions(running.split("-", 2)[0], oldestReplaceable) < 0;
  }

  /** True if a manifest is that of a release, and not of a model. */
  public static boolean isRelease(Manifest manifest) {
    return manifest.name().equals(NAME) && manifest.engine().equals(ENGINE);
  }

  /** Returns the manifest to sign. It lists each content once, and no empty file. */
  public Manifest toManifest() {
    SortedMap<String, String> parameters = new TreeMap<>();
    parameters.put("version", version);
    parameters.put("platform", platform);
    parameters.put("downgradeFrom", downgradeFrom);
    parameters.put("oldestReplaceable", oldestReplaceable);
    files.forEach((path, entry) ->
        parameters.put(
            FILE + path,
            (entry.executable() ? EXECUTABLE : "")
                + (entry.bytes() == 0 ? "" : entry.stored().name())));
    List<Manifest.File> stored =
        files.values().stream()
            .filter(entry -> entry.bytes() > 0)
            .map(Entry::stored)
            .distinct()
            .toList();
    return new Manifest(NAME, 1, ENGINE, stored, NO_TENSORS, NO_TENSORS, parameters);
  }

  /** Reads a manifest. Throws {@link IllegalArgumentException} unless it is a valid release. */
  public static Release of(Manifest manifest) {
    if (!isRelease(manifest) || manifest.version() != 1) {
      throw new IllegalArgumentException("'" + manifest.name() + "' is no release of Rhizome");
    }
    SortedMap<String, Manifest.File> stored = new TreeMap<>();
    manifest.files().forEach(file -> stored.put(file.name(), file));
    SortedMap<String, String> parameters = manifest.parameters();
    SortedMap<String, Entry> files = new TreeMap<>();
    parameters.forEach((key, value) -> {
      if (key.startsWith(FILE)) {
        files.put(key.substring(FILE.length()), entry(value, stored));
      }
    });
    return new Release(
        parameters.getOrDefault("version", ""),
        parameters.getOrDefault("platform", ""),
        parameters.getOrDefault("downgradeFrom", ""),
        parameters.getOrDefault("oldestReplaceable", ""),
        files);
  }

  private static Entry entry(String value, SortedMap<String, Manifest.File> stored) {
    boolean executable = value.startsWith(EXECUTABLE);
    String name = executable ? value.substring(EXECUTABLE.length()) : value;
    if (name.isEmpty()) {
      return new Entry(0, OF_NOTHING, executable);
    }
    Manifest.File file = stored.get(name);
    if (file == null) {
      throw new IllegalArgumentException("the release's manifest lacks the file '" + name + "'");
    }
    return new Entry(file.bytes(), file.digest(), executable);
  }

  /** The version and the platform, for messages. */
  @Override
  public String toString() {
    return "release " + version + " for " + platform;
  }

  /** Returns the version in the name of the program's main jar; empty for another file. */
  public static Optional<String> versionOfJar(String name) {
    Matcher matcher = MAIN_JAR.matcher(name);
    return matcher.matches() ? Optional.of(matcher.group(1)) : Optional.empty();
  }
}
