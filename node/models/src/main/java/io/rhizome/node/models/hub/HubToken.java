// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Finds the user's token in the places, and in the order, of the hub's own client. */
final class HubToken {
  private final Map<String, String> environment;
  private final BrowserLogin.TokenEndpoint hub;
  private final InstantSource clock;
  private final Consumer<String> report;
  private @Nullable String found;

  HubToken(
      Map<String, String> environment,
      BrowserLogin.TokenEndpoint hub,
      InstantSource clock,
      Consumer<String> report) {
    this.environment = environment;
    this.hub = hub;
    this.clock = clock;
    this.report = report;
  }

  /** Returns the token; empty if there is none. The first call may renew it at the hub. */
  String get() throws HubException, InterruptedException {
    if (found == null) {
      found = find();
    }
    return found;
  }

  private String find() throws HubException, InterruptedException {
    if (value("HF_HUB_DISABLE_IMPLICIT_TOKEN", "").matches("(?i)1|on|yes|true")) {
      return "";
    }
    String token = value("HF_TOKEN", value("HUGGING_FACE_HUB_TOKEN", ""));
    token = token.isEmpty() ? stored() : token;
    if (!token.matches("[!-~]*")) {
      throw new HubException(
          "the hub's token has spaces or other characters that no token has; set HF_TOKEN, or run: hf auth login");
    }
    return token;
  }

  private String stored() throws HubException, InterruptedException {
    String cache = value("XDG_CACHE_HOME", "~/.cache");
    String home = value("HF_HOME", cache + "/huggingface");
    String name = value("HF_TOKEN_PATH", home + "/token");
    Path file =
        name.startsWith("~/")
            ? Path.of(value("HOME", System.getProperty("user.home")), name.substring(2))
            : Path.of(name);
    String clientId = value("HF_DEVICE_CODE_OAUTH_CLIENT_ID", BrowserLogin.DEFAULT_CLIENT_ID);
    try {
      return new BrowserLogin(file, clientId, hub, report).token(clock.instant());
    } catch (IOException e) {
      throw new HubException("cannot read the hub's token in " + file + "; set HF_TOKEN");
    }
  }

  private String value(String name, String otherwise) {
    String value = environment.getOrDefault(name, "").strip();
    return value.isEmpty() ? otherwise : value;
  }
}
