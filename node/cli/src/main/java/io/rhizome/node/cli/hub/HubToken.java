// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.hub;

import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Finds the user's token in the places, and in the order, of the hub's own client. */
final class HubToken {
  private HubToken() {}

  /** Returns the token; empty if there is none. */
  static String find(Map<String, String> environment) throws HubException {
    if (value(environment, "HF_HUB_DISABLE_IMPLICIT_TOKEN", "").matches("(?i)1|on|yes|true")) {
      return "";
    }
    String token = value(environment, "HF_TOKEN", value(environment, "HUGGING_FACE_HUB_TOKEN", ""));
    token = token.isEmpty() ? stored(environment) : token;
    if (!token.matches("[!-~]*")) {
      throw new HubException(
          "the hub's token has spaces or other characters that no token has; set HF_TOKEN, or run: hf auth login");
    }
    return token;
  }

  private static String stored(Map<String, String> environment) throws HubException {
    String cache = value(environment, "XDG_CACHE_HOME", "~/.cache");
    String home = value(environment, "HF_HOME", cache + "/huggingface");
    String name = value(environment, "HF_TOKEN_PATH", home + "/token");
    Path file =
        name.startsWith("~/")
            ? Path.of(
                value(environment, "HOME", System.getProperty("user.home")), name.substring(2))
            : Path.of(name);
    try {
      return Files.isRegularFile(file) ? TextFiles.read(file).strip() : "";
    } catch (IOException e) {
      throw new HubException("cannot read the hub's token in " + file + "; set HF_TOKEN");
    }
  }

  private static String value(Map<String, String> environment, String name, String otherwise) {
    String value = environment.getOrDefault(name, "").strip();
    return value.isEmpty() ? otherwise : value;
  }
}
