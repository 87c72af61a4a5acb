// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/**
 * An installed archive of the present build, with its Java runtime, and packages of later releases
 * that are made from it. Closing it deletes all. Not thread-safe.
 */
public final class LaterReleases implements AutoCloseable {
  /** Keeps the nodes of a test from making class archives, and from optimising. */
  public static final String JAVA_OPTS = "-XX:TieredStopAtLevel=1 -Xshare:auto";

  private static final Duration LIMIT = Duration.ofMinutes(10);
  private static final long FIRST_STAMP_MILLIS = 1_800_000_000_000L;

  private final Path directory;
  private final String version;
  private int made;

  /** The unpacked files of a release. */
  public record Tree(Path home, String version) {}

  private LaterReleases(Path directory, String version) {
    this.directory = directory;
    this.version = version;
  }

  /** Runs {@code deploy/package --local}, unless there is a {@link #givenArchive}, and unpacks. */
  public static LaterReleases install(Checkout checkout) throws IOException, InterruptedException {
    Optional<Path> given = givenArchive();
    if (given.isPresent()) {
      return unpack(given.get());
    }
    Path packages = Files.createTempDirectory("rhizome-packages-");
    try {
      run(
          packages,
          checkout.root().resolve("deploy/package").toString(),
          "--local",
          "--from",
          checkout.distribution().toString(),
          "--out",
          ".");
      return unpack(archiveIn(packages));
    } finally {
      Directories.delete(packages);
    }
  }

  /** Finds this platform's archive in {@code RHIZOME_PACKAGES}, if that variable is set. */
  public static Optional<Path> givenArchive() throws IOException {
    String packages = System.getenv("RHIZOME_PACKAGES");
    return packages == null
        ? Optional.empty()
        : Optional.of(archiveIn(Path.of(packages).toAbsolutePath()));
  }

  private static Path archiveIn(Path packages) throws IOException {
    String platform = System.getProperty("os.arch").replace("amd64", "x86_64");
    try (var found =
        Files.newDirectoryStream(packages, "rhizome-[0-9]*-linux-" + platform + ".tar.gz")) {
      return found.iterator().next();
    }
  }

  /** Installs an archive. */
  public static LaterReleases unpack(Path archive) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory("rhizome-releases-").toRealPath();
    try {
      Path home = Files.createDirectory(directory.resolve("installed"));
      run(home, "tar", "--strip-components=1", "-xzf", archive.toString());
      String name = String.valueOf(archive.getFileName());
      return new LaterReleases(directory, name.replaceAll("rhizome-(.*)-linux.*", "$1"));
    } catch (Throwable e) {
      Directories.delete(directory);
      throw e;
    }
  }

  /** The directory of the installed release. */
  public Path installation() {
    return directory.resolve("installed");
  }

  /** The launcher of the installed release. */
  public Path launcher() {
    return installation().resolve("bin/rhizome");
  }

  /** Returns the next release. No chunk of Rhizome's own jars is the same as in an earlier one. */
  public Tree next() throws IOException, InterruptedException {
    Tree tree = copy();
    for (Path jar : ownJars(tree)) {
      Path written = jar.resolveSibling("rewritten");
      try (ZipFile in = new ZipFile(jar.toFile());
          ZipOutputStream out =
              new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(written)))) {
        for (ZipEntry entry : Collections.list(in.entries())) {
          ZipEntry stamped = new ZipEntry(entry.getName());
          stamped.setTime(FIRST_STAMP_MILLIS + made * 60_000L);
          out.putNextEntry(stamped);
          try (InputStream content = in.getInputStream(entry)) {
            if (entry.getName().equals("rhizome-version.txt")) {
              out.write(tree.version().getBytes(StandardCharsets.UTF_8));
            } else {
              content.transferTo(out);
            }
          }
        }
      }
      Files.move(written, jar, StandardCopyOption.REPLACE_EXISTING);
    }
    return tree;
  }

  /** Returns the next release, whose launcher first runs a line of shell. */
  public Tree nextThatRuns(String line) throws IOException, InterruptedException {
    Tree tree = copy();
    Path launcher = tree.home().resolve("bin/rhizome");
    String script = Files.readString(launcher).replace("\nset -eu\n", "\n" + line + "\nset -eu\n");
    Files.delete(launcher);
    Files.setPosixFilePermissions(
        Files.writeString(launcher, script), PosixFilePermissions.fromString("rwxr-xr-x"));
    return tree;
  }

  /**
   * Packs a release as {@code deploy/package} does; with {@code .tar} as the ending, uncompressed.
   */
  public Path pack(Tree tree, String ending) throws IOException, InterruptedException {
    String name = String.valueOf(tree.home().getFileName());
    run(directory, "tar", "--sort=name", "-caf", name + ending, name);
    return directory.resolve(name + ending);
  }

  /** Packs a release where the Debian package has it. */
  public Path packForDebian(Tree tree) throws IOException, InterruptedException {
    Path root = Files.createTempDirectory(directory, "deb");
    run(
        directory,
        "cp",
        "-al",
        tree.home().toString(),
        Files.createDirectories(root.resolve("usr/lib")).resolve("rhizome").toString());
    Files.writeString(
        Files.createDirectory(root.resolve("DEBIAN")).resolve("control"),
        "Package: rhizome\nVersion: %s\nArchitecture: all\nMaintainer: none\nDescription: none\n"
            .formatted(tree.version()));
    run(directory, "chmod", "755", root + "/DEBIAN");
    run(directory, "dpkg-deb", "-Zgzip", "-z1", "--build", root.toString(), root + ".deb");
    return Path.of(root + ".deb");
  }

  /** The version of the last Java in a node's chain of processes; empty if there is none. */
  public static String versionOf(NodeProcess node) throws IOException {
    String version = "";
    for (ProcessHandle process :
        ProcessHandle.of(node.pid()).stream()
            .flatMap(first -> Stream.concat(Stream.of(first), first.descendants()))
            .toList()) {
      if (process.info().command().orElse("").endsWith("/java")) {
        String variables =
            Files.readString(
                Path.of("/proc/" + process.pid() + "/environ"), StandardCharsets.ISO_8859_1);
        version =
            Pattern.compile("rhizome-node-cli-([^/]+)\\.jar")
                .matcher(variables)
                .results()
                .map(jar -> jar.group(1))
                .findFirst()
                .orElse("");
      }
    }
    return version;
  }

  /** The copy shares its files with the installation, so they may be replaced but not changed. */
  private Tree copy() throws IOException, InterruptedException {
    String next = version + "." + ++made;
    Tree tree = new Tree(directory.resolve("rhizome-" + next), next);
    run(directory, "cp", "-al", "installed", tree.home().toString());
    for (Path jar : ownJars(tree)) {
      Files.move(jar, jar.resolveSibling(String.valueOf(jar.getFileName()).replace(version, next)));
    }
    return tree;
  }

  private static List<Path> ownJars(Tree tree) throws IOException {
    try (Stream<Path> jars = Files.list(tree.home().resolve("lib"))) {
      return jars.filter(jar -> String.valueOf(jar.getFileName()).startsWith("rhizome-")).toList();
    }
  }

  private static void run(Path directory, String... words)
      throws IOException, InterruptedException {
    Command.run(directory, LIMIT, List.of(words)).orThrow();
  }

  @Override
  public void close() {
    Directories.delete(directory);
  }
}
