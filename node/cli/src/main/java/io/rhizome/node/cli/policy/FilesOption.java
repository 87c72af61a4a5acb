// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Printable;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options by which {@code apply} and {@code diff} choose a set of files. */
final class FilesOption {
  /** Groups the address of the remote "origin" in Git's settings. */
  private static final Pattern ORIGIN =
      Pattern.compile("\\[remote \"origin\"][^\\[]*?\\burl\\s*=\\s*([^\\r\\n]+)");

  @Option(
      names = {"-f", "--file"},
      required = true,
      paramLabel = "FILE|DIR",
      description = "YAML documents, or a directory of .yaml and .yml files.")
  Path file = Path.of("");

  @Option(
      names = {"-R", "--recursive"},
      description = "Also read the directories in DIR.")
  boolean recursive;

  @Option(
      names = "--prune",
      description =
          "Delete the resources that were applied from this set of files, and are no longer in it.")
  boolean prune;

  @Option(
      names = "--applyset",
      paramLabel = "NAME",
      description =
          "The name of this set of files (default: made from its path, within its Git repository if it has one).")
  @Nullable String name;

  /** Reads the files, and names those that it skips. */
  ResourceFiles read(PrintWriter err) throws IOException {
    if (name != null && !name.matches("\\w[\\w.-]{0,62}")) {
      throw new ConfigException(
          "--applyset takes up to 63 letters, digits, dots and dashes, not '%s'".formatted(name));
    }
    ResourceFiles files = ResourceFiles.read(file, recursive);
    files
        .skipped()
        .forEach(
            path -> err.println(Printable.escape("skipped " + path + ": " + whySkipped(path))));
    return files;
  }

  private static String whySkipped(Path path) {
    if (!Files.exists(path)) {
      return "it is a broken link; restore its target, or remove the link";
    }
    if (!Files.isDirectory(path)) {
      return "it is not a .yaml or .yml file";
    }
    return Files.isSymbolicLink(path)
        ? "it is a link to a directory; move that here, or remove the link"
        : "it is a directory; add --recursive";
  }

  ApplySet plan(ResourceFiles files, PolicySnapshot policy) throws IOException {
    boolean asked = prune || recursive || name != null;
    if (asked && name == null && !Files.isDirectory(file) && !isPlainFile()) {
      throw new ConfigException(
          file + " may stand for other documents next time; name their set with --applyset");
    }
    ResourceKey key = new ResourceKey(ApplySet.KIND, name == null ? defaultName(file) : name);
    if (!asked && !Files.isDirectory(file) && !policy.resources().containsKey(key)) {
      return ApplySet.NONE;
    }
    ApplySet set = ApplySet.plan(key, files.documents(), prune, policy);
    Path unread =
        files.skipped().stream()
            .filter(path -> Files.isDirectory(path) || !Files.exists(path))
            .findFirst()
            .orElse(null);
    if (unread != null && !set.pruned().isEmpty()) {
      throw new ConfigException(
          "--prune would delete %s, which may be in %s: %s"
              .formatted(set.pruned().get(0).key(), unread, whySkipped(unread)));
    }
    return set;
  }

  private boolean isPlainFile() {
    return Files.isRegularFile(file) && !file.startsWith("/dev");
  }

  /** Returns a name that all clones of a repository share, and no two directories of one. */
  private static String defaultName(Path given) throws IOException {
    Path path = given.toAbsolutePath().normalize();
    Path root = path;
    while (root != null && !Files.exists(root.resolve(".git"))) {
      root = root.getParent();
    }
    String place = path.toString();
    if (root != null
        && Files.isRegularFile(root.resolve(".git/config"))
        && Files.isReadable(root.resolve(".git/config"))) {
      Matcher origin =
          ORIGIN.matcher(
              Files.readString(root.resolve(".git/config"), StandardCharsets.ISO_8859_1));
      if (origin.find()) {
        // The scheme and the user differ between the clones of one repository.
        place =
            origin
                    .group(1)
                    .strip()
                    .replaceAll("^(\\w+://)?([^/]*@)?|(\\.git)?/?$", "")
                    .replace(':', '/')
                + "/"
                + root.relativize(path);
      }
    }
    place = place.replace('\\', '/').replaceFirst("/$", "");
    String last = place.substring(place.lastIndexOf('/') + 1).replaceAll("\\W", "_");
    return (last.isEmpty() ? "root" : last.substring(0, Math.min(last.length(), 40)))
        + "-"
        + ApplySet.digest(place);
  }
}
