// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api;

import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.text.Excerpt;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads {@code NAME:VERSION}, by which a client asks for a version at any route. No name in the
 * mesh has a colon, but Ollama's tags do: its {@code coder:2} is the mesh's {@code coder-2}. A
 * number is therefore a tag if an engine has that tag, or if {@code NAME} has no versions.
 *
 * <p>All rights and rules apply to the result, never to the client's spelling.
 */
public final class VersionSuffix {
  private static final String CURRENT = "latest";
  private static final Pattern FORM = Pattern.compile("(.+):([0-9]{1,18}|" + CURRENT + ")");

  private VersionSuffix() {}

  /** Returns a name without its suffix; the name itself if it has none. */
  public static String strip(String asked) {
    if (asked.indexOf(':') < 0) {
      return asked;
    }
    Matcher parts = FORM.matcher(asked);
    return parts.matches() ? parts.group(1) : asked;
  }

  /** Returns the names that a leaf must look up before it can read a suffix; none without one. */
  public static List<String> candidates(String asked) {
    String name = strip(asked);
    return name.equals(asked) ? List.of() : List.of(name, asTag(asked));
  }

  /** As {@link #read(ServedModels, String, long)}, with the protocol's text for a version. */
  public static ModelKey read(ServedModels served, String asked, String version)
      throws MalformedException {
    return read(served, asked, RequestHead.parseVersion(version));
  }

  /**
   * Returns the name and version that a client means.
   *
   * @param version the version in the request's path or field; 0 for none
   */
  public static ModelKey read(ServedModels served, String asked, long version)
      throws MalformedException {
    return split(withoutTag(served, asked), version);
  }

  /** Returns the mesh's name of a tag that looks like a version, and any other name as it is. */
  public static String withoutTag(ServedModels served, String asked) {
    String name = strip(asked);
    return !name.equals(asked) && !asked.endsWith(CURRENT) && isTag(served, name, asTag(asked))
        ? asTag(asked)
        : asked;
  }

  /** Splits a name whose suffix is no tag; see {@link #read(ServedModels, String, long)}. */
  public static ModelKey split(String asked, long version) throws MalformedException {
    if (asked.indexOf(':') < 0 && asked.indexOf('@') < 0) {
      return new ModelKey(asked, version);
    }
    String name = strip(asked);
    if (name.equals(asked)) {
      throw notAVersion(asked);
    }
    String suffix = asked.substring(name.length() + 1);
    if (suffix.equals(CURRENT)) {
      return new ModelKey(name, version);
    }

    long number = Long.parseLong(suffix);
    if (number == 0) {
      throw notAVersion(asked);
    }
    if (version != 0 && version != number) {
      throw new MalformedException(
          "model %s names version %d, but the request also asks for version %d; leave one out"
              .formatted(Excerpt.of(asked), number, version));
    }
    return new ModelKey(name, number);
  }

  /** Returns a version as the protocol writes it: empty for the current one. */
  public static String text(long version) {
    return version == 0 ? "" : Long.toString(version);
  }

  private static String asTag(String asked) {
    return asked.replace(':', '-');
  }

  private static boolean isTag(ServedModels served, String name, String tag) {
    String model = served.names().current(name, 0).model();
    return served.isOfEngine(tag)
        || (served.isOfEngine(model) && !served.isOfOpenInferenceServer(model))
        || (isKnown(served, tag) && !isKnown(served, name));
  }

  private static boolean isKnown(ServedModels served, String name) {
    return served.isStored(name)
        || served.isOfEngine(name)
        || served.names().aliases().contains(name)
        || served.whyAway(name, 0).isPresent();
  }

  private static MalformedException notAVersion(String asked) {
    return new MalformedException(
        "model %s is no name; to ask for a version, write NAME:VERSION with a whole number from 1, such as %s"
            .formatted(Excerpt.of(asked), Excerpt.of(asked.split("[:@]", 2)[0] + ":1")));
  }
}
