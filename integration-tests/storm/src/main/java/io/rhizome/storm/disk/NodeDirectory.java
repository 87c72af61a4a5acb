// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Sorts the files of a node's directory by their recovery, as docs/reference/state.md does. */
public final class NodeDirectory {
  /** The recovery of a file. */
  public enum Kind {
    /** The node's key, and the files that an operator provides. Only a person has another. */
    OPERATOR(
        "identity/node\\.key(\\.next)?|secrets/.*|videos/.*|[^/]*\\.pem|roster\\.yaml|mesh\\.key|default-placement\\.yaml"),
    /** A leftover, or a file that the node makes again from others. */
    DERIVED(
        "\\.lock|(policy/)?\\.reserve|\\.probe|rhizome\\.yaml|identity/(certificate\\.pem|node\\.id)|models/(indexes|incoming|partial|damaged)/.*|policy/raft\\.(old|deleted)/.*|.*\\.(tmp|next|unread)"),
    /** The checked copy of a state file, which the plain one replaces. */
    CHECKED("(.*/)?\\.[^/]+\\.checked"),
    /** A voter's log, which the other voters or the copy of policy replace. */
    LOG(
        "policy/raft/(policy-\\d+\\.(log|snapshot)|policy\\.(conf|meta)|\\.policy\\.lock|snapshot\\.sealed|votes|committed)"),
    /** A part of a model, which a peer sends again. */
    MODEL("models/(blobs/\\w{64}|manifests/\\w{64}\\.(json|sig))"),
    /** Records with checksums. Those that are damaged are lost, unless a peer has them. */
    RECORDS(
        "history/\\d+\\.hour|(spans|alerts/to-[^/]+|pipelines/.+)/(\\d+\\.queue|cursor|destination)"),
    /** The plain copy of a state file, which the checked one replaces. */
    PLAIN("");

    private final Pattern paths;

    Kind(String paths) {
      this.paths = Pattern.compile(paths);
    }
  }

  private NodeDirectory() {}

  /**
   * Lists the files of a stopped node.
   *
   * @throws IllegalStateException if a file has no known recovery
   */
  public static SortedMap<Path, Kind> list(Path directory) throws IOException {
    SortedMap<Path, Kind> files = new TreeMap<>();
    try (Stream<Path> all = Files.walk(directory)) {
      all.filter(file -> Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
          .forEach(file -> files.put(file, kindOf(directory, file)));
    }
    return files;
  }

  /** The other copy of a file of the kind {@link Kind#PLAIN}. */
  public static Path checkedCopyOf(Path file) {
    return file.resolveSibling("." + file.getFileName() + ".checked");
  }

  private static Kind kindOf(Path directory, Path file) {
    String name = directory.relativize(file).toString();
    return Files.exists(checkedCopyOf(file))
        ? Kind.PLAIN
        : Stream.of(Kind.values())
            .filter(kind -> kind.paths.matcher(name).matches())
            .findFirst()
            .orElseThrow(() ->
                new IllegalStateException(
                    name
                        + " has no known recovery; keep it as a StateFile, or add it to NodeDirectory and docs/reference/state.md"));
  }
}
