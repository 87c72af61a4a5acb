// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.text.ConfigException;
import io.rhizome.text.InputException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Path;

/** Reads files that contain nothing but an API key. */
public final class ApiKeyFile {
  private ApiKeyFile() {}

  /** Returns the key; {@link ConfigException} names the option that gave the file. */
  public static String read(String option, Path file) {
    try {
      return TextFiles.read(file).trim();
    } catch (InputException e) {
      throw new ConfigException("%s: cannot read %s".formatted(option, e.getMessage()), e);
    } catch (IOException e) {
      throw new ConfigException("%s: cannot read %s".formatted(option, file), e);
    }
  }
}
