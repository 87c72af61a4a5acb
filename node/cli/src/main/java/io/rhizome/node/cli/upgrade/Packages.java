// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import io.rhizome.store.Digest;
import io.rhizome.store.FileTrees;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.store.release.Release;
import io.rhizome.text.ConfigException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.apache.commons.compress.archivers.ar.ArArchiveEntry;
import org.apache.commons.compress.archivers.ar.ArArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;

/**
 * Reads archives and Debian packages into one release for each platform. Both kinds give the same
 * release. The files wait in a temporary directory, under their digests, until this is closed.
 */
final class Packages implements AutoCloseable {
  private static final String DEBIAN_HOME = "./usr/lib/rhizome/";
  private static final Pattern NATIVE_JAR =
      Pattern.compile("lib/.*-(linux|osx|windows)-(x86_64|aarch_?64)\\.jar");
  private static final Pattern PROGRAM_FILE =
      Pattern.compile("(bin|runtime)/.*|lib/(?!classes-).*|LICENSE|COMPONENTS[^/]*");

  /** The resource of the main jar that has {@link Release#oldestReplaceable}. */
  static final String OLDEST_REPLACEABLE = "rhizome-oldest-replaceable.txt";

  private static final int MAX_VERSION_BYTES = 64;

  /** A package unpacks to about 300 MB. */
  private static final long MAX_BYTES = 4L << 30;

  private final Path directory;
  private final SortedMap<String, SortedMap<String, Release.Entry>> platforms = new TreeMap<>();
  private long bytes;

  Packages() throws IOException {
    directory = Files.createTempDirectory("rhizome-upgrade");
  }

  /** Adds a package. That of PyTorch joins the program of its platform. */
  void add(Path file) throws IOException {
    SortedMap<String, Release.Entry> files;
    if (!Files.isRegularFile(file)) {
      throw new ConfigException(
          "'"
              + file
              + "' is not a file; give a package, such as rhizome-VERSION-linux-x86_64.tar.gz");
    }
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      files =
          startsWith(in, "!<arch>")
              ? readDebian(in)
              : readTar(in, name -> name.replaceFirst("^(\\./)?[^/]*/", ""));
    } catch (IOException | IllegalArgumentException e) {
      throw new ConfigException(
          "cannot read %s as a .tar.gz or .deb of Rhizome: %s"
              .formatted(file, Objects.requireNonNullElse(e.getMessage(), "it is cut short")),
          e);
    }
    SortedMap<String, Release.Entry> merged =
        platforms.computeIfAbsent(platformOf(file, files.keySet()), platform -> new TreeMap<>());
    if (files.containsKey(Release.LAUNCHER) && merged.containsKey(Release.LAUNCHER)) {
      throw new ConfigException(
          file
              + " is a second package for its platform; one serves the nodes of both the archive and the Debian package");
    }
    merged.putAll(files);
  }

  /** Returns the release of each platform. */
  List<Release> releases(String downgradeFrom) {
    List<Release> releases = new ArrayList<>();
    platforms.forEach((platform, files) -> {
      Map.Entry<String, Release.Entry> mainJar =
          files.entrySet().stream()
              .filter(file -> versionOf(file.getKey()).isPresent())
              .findFirst()
              .orElseThrow(() ->
                  new ConfigException(
                      "no package for "
                          + platform
                          + " has the program; add rhizome-VERSION-"
                          + platform
                          + ".tar.gz"));
      String version = versionOf(mainJar.getKey()).orElseThrow();
      if (!files.containsKey("bin/loader.sh")) {
        throw new ConfigException(
            "release "
                + version
                + " cannot confirm an upgrade, so every node would go back; install it by hand");
      }
      try {
        releases.add(
            new Release(
                version,
                platform,
                downgradeFrom,
                oldestReplaceable(mainJar.getKey(), mainJar.getValue()),
                files));
      } catch (IllegalArgumentException e) {
        throw new ConfigException(String.valueOf(e.getMessage()), e);
      }
    });
    if (releases.stream().map(Release::version).distinct().count() > 1) {
      throw new ConfigException(
          "the packages differ in their versions: " + releases + "; give those of one release");
    }
    return releases;
  }

  private static Optional<String> versionOf(String path) {
    return path.startsWith("lib/")
        ? Release.versionOfJar(path.substring("lib/".length()))
        : Optional.empty();
  }

  private String oldestReplaceable(String path, Release.Entry mainJar) {
    try (ZipFile jar = new ZipFile(fileOf(mainJar.digest()).toFile())) {
      ZipEntry entry = jar.getEntry(OLDEST_REPLACEABLE);
      return entry == null
          ? ""
          : new String(
                  jar.getInputStream(entry).readNBytes(MAX_VERSION_BYTES), StandardCharsets.UTF_8)
              .strip();
    } catch (IOException e) {
      throw new ConfigException(
          "cannot read the package's %s: %s; get the package again".formatted(path, e.getMessage()),
          e);
    }
  }

  /** The file with this content. */
  Path fileOf(Digest content) {
    return directory.resolve(content.toString());
  }

  private static String platformOf(Path file, Set<String> paths) {
    List<String> found =
        paths.stream()
            .map(NATIVE_JAR::matcher)
            .filter(Matcher::matches)
            .map(jar ->
                jar.group(1).replace("osx", "macos")
                    + "-"
                    + jar.group(2).replace("aarch_64", "aarch64"))
            .distinct()
            .toList();
    if (found.size() != 1) {
      throw new ConfigException(
          "%s has libraries for %d platforms; give a package that deploy/package has made for one"
              .formatted(file, found.size()));
    }
    return found.get(0);
  }

  private static boolean startsWith(InputStream in, String magic) throws IOException {
    in.mark(magic.length());
    String start = new String(in.readNBytes(magic.length()), StandardCharsets.ISO_8859_1);
    in.reset();
    return start.equals(magic);
  }

  private SortedMap<String, Release.Entry> readDebian(InputStream in) throws IOException {
    ArArchiveInputStream parts = new ArArchiveInputStream(in);
    for (ArArchiveEntry part = parts.getNextEntry(); part != null; part = parts.getNextEntry()) {
      if (part.getName().equals("data.tar.gz")) {
        return readTar(
            new BufferedInputStream(parts),
            name -> name.startsWith(DEBIAN_HOME) ? name.substring(DEBIAN_HOME.length()) : "");
      }
    }
    throw new IOException("it has no data.tar.gz");
  }

  /**
   * Reads the program's files. A link becomes a file with the content of its target.
   *
   * @param belowHome turns the name of an entry into its path below the installation's directory
   */
  private SortedMap<String, Release.Entry> readTar(InputStream in, UnaryOperator<String> belowHome)
      throws IOException {
    if (startsWith(in, "PK")) {
      throw new IOException("it is a zip file, and nodes on Windows are upgraded by hand");
    }
    SortedMap<String, Release.Entry> files = new TreeMap<>();
    SortedMap<String, String> links = new TreeMap<>();
    try (InputStream plain = startsWith(in, "\037\213") ? new GZIPInputStream(in, 1 << 16) : in) {
      TarArchiveInputStream tar = new TarArchiveInputStream(plain);
      for (TarArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        String path = belowHome.apply(entry.getName());
        if (entry.isDirectory() || !PROGRAM_FILE.matcher(path).matches()) {
          continue;
        }
        bytes += entry.getRealSize();
        if (bytes > MAX_BYTES || files.size() + links.size() >= Release.MAX_FILES) {
          throw new IOException(
              "it has more than %d files or %d GiB".formatted(Release.MAX_FILES, MAX_BYTES >> 30));
        }
        if (entry.isSymbolicLink()) {
          links.put(
              path,
              Path.of(path)
                  .resolveSibling(entry.getLinkName())
                  .normalize()
                  .toString()
                  .replace('\\', '/'));
        } else if (entry.isLink()) {
          links.put(path, belowHome.apply(entry.getLinkName()));
        } else {
          files.put(path, keep(tar, (entry.getMode() & 0100) != 0));
        }
      }
      // The checksum of gzip comes last.
      plain.transferTo(OutputStream.nullOutputStream());
    }
    for (var link : links.entrySet()) {
      Release.Entry target = files.get(link.getValue());
      if (target == null) {
        throw new IOException("its link " + link.getKey() + " leads to no file of the program");
      }
      files.put(link.getKey(), target);
    }
    return files;
  }

  private Release.Entry keep(InputStream content, boolean executable) throws IOException {
    MessageDigest sha256 = Digest.newSha256();
    Path draft = directory.resolve("draft");
    long size = Files.copy(new DigestInputStream(content, sha256), draft);
    Digest digest = Digest.of(sha256.digest());
    DirectoryEntries.move(draft, fileOf(digest), StandardCopyOption.REPLACE_EXISTING);
    return new Release.Entry(size, digest, executable);
  }

  @Override
  public void close() throws IOException {
    FileTrees.delete(directory);
  }
}
