// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import io.rhizome.text.ConfigException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The name of a StatefulSet's pod, such as {@code rhizome-2}. */
record PodName(String set, int ordinal) {
  private static final Pattern FORM = Pattern.compile("([a-z0-9.-]+)-([0-9]{1,9})");

  static PodName parse(String text) {
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches()) {
      throw new ConfigException(
          "--pod takes the name of a StatefulSet's pod, such as rhizome-0; got '" + text + "'");
    }
    return new PodName(matcher.group(1), Integer.parseInt(matcher.group(2)));
  }

  /** Returns the node's name. The site tells apart equal pod names of different clusters. */
  String node(String site) {
    return site + "-" + this;
  }

  @Override
  public String toString() {
    return set + "-" + ordinal;
  }
}
