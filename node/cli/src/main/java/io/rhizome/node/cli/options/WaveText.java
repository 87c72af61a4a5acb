// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.text.ConfigException;

/** The value of {@code --wave}, for rollouts and upgrades. */
public final class WaveText {
  public static final String HELP =
      "The sites of a wave; repeat it for each. All other sites form the last wave. A name may have a *, and a share such as 10%% selects that part of the named sites, or of all sites.";

  private WaveText() {}

  /** Returns one entry of a document's {@code spec.waves}. */
  public static ObjectNode parse(String text) {
    ObjectNode wave = Json.MAPPER.createObjectNode();
    for (String part : text.split(",", -1)) {
      String entry = part.strip();
      if (!entry.endsWith("%")) {
        wave.withArrayProperty("sites").add(entry);
      } else if (entry.matches("([1-9][0-9]?|100)%") && !wave.has("share")) {
        wave.put("share", Integer.parseInt(entry.substring(0, entry.length() - 1)));
      } else {
        throw new ConfigException(
            "--wave takes one whole share from 1%% to 100%%, such as 10%%,ship-*, not '%s'"
                .formatted(text));
      }
    }
    return wave;
  }
}
