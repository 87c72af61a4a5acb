// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.secret;

import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.SecretFile;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Looks up the secrets that policy names. The secret {@code pager-token} is the variable {@code
 * RHIZOME_SECRET_PAGER_TOKEN}, or else the file {@code secrets/pager-token} in the node's
 * directory. A name can reach no other variable or file. Thread-safe.
 */
public final class NodeSecrets {
  /**
   * The form of a name. Schemas repeat it as the {@code pattern} of a field that names a secret.
   */
  public static final Pattern NAME = Pattern.compile("^[a-z0-9][a-z0-9-]{0,62}$");

  private final Path directory;
  private final DiskSeal seal;
  private final Map<String, String> environment;

  public NodeSecrets(Path nodeDirectory, Map<String, String> environment, DiskSeal seal) {
    this.seal = seal;
    this.directory = nodeDirectory.resolve("secrets");
    this.environment = environment;
  }

  /** True if a variable or a file exists for a secret that is optional. Blocks. */
  public boolean has(String name) {
    return !environment.getOrDefault(variable(name), "").isBlank()
        || Files.exists(directory.resolve(name));
  }

  private static String variable(String name) {
    return "RHIZOME_SECRET_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  /**
   * Returns a secret without surrounding white space. Blocks. Call it for each use, so that a
   * replaced file needs no restart. Keep the result out of logs and errors.
   *
   * @throws IOException if the secret is unusable; the message has the remedy and never the value
   */
  public String read(String name) throws IOException {
    String value = readLines(name);
    // HTTP clients quote a header value that they refuse, which would put the secret into the log.
    if (!value.chars().allMatch(c -> c >= ' ' && c <= '~')) {
      throw new IOException("the secret '" + name + "' must be one line of printable ASCII");
    }
    return value;
  }

  /** Like {@link #read}, for a secret that may have several lines, such as a key in PEM form. */
  public String readLines(String name) throws IOException {
    if (!NAME.matcher(name).matches()) {
      throw new IOException(
          "a secret's name has at most 63 lower-case letters, digits and hyphens, such as pager-token");
    }
    String variable = variable(name);
    Path file = directory.resolve(name);
    String value = environment.getOrDefault(variable, "").strip();
    if (value.isEmpty() && Files.isRegularFile(file)) {
      try {
        value = SecretFile.read(file, seal).strip();
      } catch (ConfigException e) {
        throw new IOException(e.getMessage(), e);
      }
    }
    if (value.isEmpty()) {
      throw new IOException(
          "this node lacks the secret '%s'; write it to %s with mode 600, or set %s"
              .formatted(name, file, variable));
    }
    return value;
  }
}
