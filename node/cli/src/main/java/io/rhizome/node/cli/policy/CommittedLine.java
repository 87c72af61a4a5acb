// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.policy.ResourceKey;
import java.io.PrintWriter;

/** Prints the result of a committed change. */
public final class CommittedLine {
  private CommittedLine() {}

  public static void print(
      ResourceKey key, String effect, long version, boolean json, PrintWriter out) {
    print(key, key.toString(), effect, version, json, out);
  }

  /** Prints the result, with {@code text} as the resource's display name. */
  public static void print(
      ResourceKey key, String text, String effect, long version, boolean json, PrintWriter out) {
    if (json) {
      out.println(Json.document(json(key, effect, version)));
      return;
    }
    out.println(text + " " + effect);
    out.println("policy version " + version);
  }

  /** Returns the result as JSON, for a command that adds fields. */
  public static ObjectNode json(ResourceKey key, String effect, long version) {
    return Json.MAPPER
        .createObjectNode()
        .put("resource", key.toString())
        .put("effect", effect)
        .put("version", version);
  }
}
