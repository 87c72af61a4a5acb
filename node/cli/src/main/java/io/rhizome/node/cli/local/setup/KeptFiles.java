// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.Housekeeping;
import io.rhizome.store.state.Seal;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the settings and the certificate with which a node last started, and brings them back if
 * they are damaged. They are no state files themselves, because an operator may replace them. An
 * empty file is valid YAML, and would start the node on other ports and without its seeds. Applies
 * only if the settings lie in the node's own directory. Blocks.
 */
public final class KeptFiles {
  private static final Logger log = LoggerFactory.getLogger(KeptFiles.class);
  private static final List<String> NAMES =
      List.of(NodeConfig.FILE, "identity/" + NodeCertificate.FILE);

  /**
   * Anyone who can read the settings has their secrets, so sealing this copy would gain nothing.
   */
  private static final StateFormat<String> FORMAT = StateFormat.derived(StateFormat.Codec.TEXT);

  private KeptFiles() {}

  /**
   * Restores the files beside these settings that are missing, empty, zero-filled or cut short.
   *
   * @return the file to read the settings from: their copy if the disk does not take the repair
   */
  static Path restoreIfDamaged(Path settings) throws IOException {
    if (!settings.endsWith(NodeConfig.FILE)) {
      return settings;
    }
    StateDirectory state = directoryOf(settings);
    for (String name : NAMES) {
      Path file = state.path().resolve(name);
      if (isDamaged(state, file)) {
        restore(file, copyOf(state, file).read().orElseThrow());
      }
    }
    return intactSettings(settings);
  }

  /**
   * Returns these settings, or their copy of the last start if they are damaged. Changes nothing.
   */
  public static Path intactSettings(Path settings) throws IOException {
    StateDirectory state = directoryOf(settings);
    return settings.endsWith(NodeConfig.FILE) && isDamaged(state, settings)
        ? copyOf(state, settings).path()
        : settings;
  }

  private static StateDirectory directoryOf(Path settings) {
    return StateDirectory.inspect(settings.toAbsolutePath().resolveSibling(""), Seal.PLAIN);
  }

  private static boolean isDamaged(StateDirectory state, Path file) throws IOException {
    Optional<String> kept = copyOf(state, file).read();
    return kept.isPresent() && !Files.isSymbolicLink(file) && isRemainderOf(kept.get(), read(file));
  }

  /** Keeps what the file had, because it may be an edit: a text in UTF-16 has zeros too. */
  private static void restore(Path file, String text) throws IOException {
    log.warn("{} is damaged, and gets its content of the last start again", file);
    Housekeeping.attempt(() -> {
      if (!read(file).replace("\0", "").isEmpty()) {
        Path aside = file.resolveSibling(file.getFileName() + ".unread");
        DurableFiles.replacePrivate(aside, Files.readAllBytes(file));
        log.warn("its former content is kept in {}", aside);
      }
      DurableFiles.replacePrivate(file, text);
    });
  }

  /** An operator who deletes the last lines of the settings leaves a whole line at the end. */
  private static boolean isRemainderOf(String whole, String found) {
    boolean cut = found.length() < whole.length() && whole.startsWith(found);
    return found.contains("\0")
        || (cut
            && (found.isEmpty()
                || !(found.endsWith("\n") || whole.charAt(found.length()) == '\n')));
  }

  /** Keeps the files of a node that has started with them. */
  static void keep(Path settings, NodeConfig config) throws IOException {
    Path own = config.data().resolve(NodeConfig.FILE);
    if (!Files.exists(own) || !Files.isSameFile(own, settings)) {
      return;
    }
    StateDirectory state = StateDirectory.open(config.data());
    for (String name : NAMES) {
      Path file = config.data().resolve(name);
      String text = read(file);
      if (!text.isEmpty()
          && !text.contains("\0")
          && !isDamaged(state, file)
          && !copyOf(state, file).read().equals(Optional.of(text))) {
        copyOf(state, file).writeEventually(text);
      }
    }
  }

  private static StateFile<String> copyOf(StateDirectory state, Path file) {
    return state.in("last-start").file(String.valueOf(file.getFileName()), FORMAT);
  }

  private static String read(Path file) throws IOException {
    return Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "";
  }
}
