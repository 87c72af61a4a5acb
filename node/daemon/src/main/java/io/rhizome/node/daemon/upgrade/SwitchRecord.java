// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.store.release.Release;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The content of the file that passes from one release through the loader to the next: a line
 * {@code KEY=VALUE} for each field.
 *
 * @param release the name of the release's directory
 * @param previous the name of the one that ran before; empty for the installed one
 * @param home the installation at that time
 * @param installed the version of that installation
 * @param seconds the length of a period of the trial
 * @param probe the addresses of the witnesses, by which the loader tells whether the links are up
 * @param witnesses the ids of peers that the node reached before
 * @param voters the ids of the voters at that time
 * @param models the ids of the models that it served
 * @param repeated true if the trial before ended for lack of peers or policy
 * @param build the {@link Program#buildIn build} of that installation; empty from release 0.5
 * @param failing what {@link RequestFailures} found failing already
 */
record SwitchRecord(
    String release,
    String version,
    String previous,
    String home,
    String installed,
    String attempt,
    long seconds,
    List<String> probe,
    List<String> witnesses,
    List<String> voters,
    List<String> models,
    boolean repeated,
    String build,
    List<String> failing) {

  /** Returns the record that makes the release before, which has that version, the current one. */
  SwitchRecord ofPrevious(String itsVersion) {
    return new SwitchRecord(
        previous,
        itsVersion,
        "",
        home,
        installed,
        "",
        seconds,
        List.of(),
        List.of(),
        List.of(),
        List.of(),
        false,
        build,
        List.of());
  }

  SwitchRecord withAttempt(String later) {
    return new SwitchRecord(
        release, version, previous, home, installed, later, seconds, probe, witnesses, voters,
        models, repeated, build, failing);
  }

  String text() {
    return String.join(
        "\n",
        "release=" + release,
        "version=" + version,
        "previous=" + previous,
        "home=" + home.replace('\n', ' '),
        "installed=" + installed,
        "attempt=" + attempt,
        "seconds=" + seconds,
        "probe=" + String.join(" ", probe),
        "witnesses=" + String.join(" ", witnesses),
        "voters=" + String.join(" ", voters),
        "models=" + String.join(" ", models),
        "repeated=" + repeated,
        "build=" + build,
        "failing=" + String.join(" ", failing),
        "");
  }

  /** Returns empty if the text is damaged. Ignores the keys of later releases. */
  static Optional<SwitchRecord> parse(String text) {
    Map<String, String> fields = new TreeMap<>();
    text.lines()
        .map(line -> line.split("=", 2))
        .filter(pair -> pair.length == 2)
        .forEach(pair -> fields.put(pair[0], pair[1]));
    UnaryOperator<String> field = key -> fields.getOrDefault(key, "");
    if (!field.apply("release").matches("[0-9a-f]+")
        || !field.apply("seconds").matches("\\d{1,9}")
        || !Release.isVersion(field.apply("version"))
        || !Stream.of("witnesses", "voters")
            .map(field)
            .allMatch(ids -> ids.matches("([a-z2-7]{52} ?)*"))) {
      return Optional.empty();
    }
    return Optional.of(
        new SwitchRecord(
            field.apply("release"),
            field.apply("version"),
            field.apply("previous"),
            field.apply("home"),
            field.apply("installed"),
            field.apply("attempt"),
            Long.parseLong(field.apply("seconds")),
            words(field.apply("probe")),
            words(field.apply("witnesses")),
            words(field.apply("voters")),
            words(field.apply("models")),
            field.apply("repeated").equals("true"),
            field.apply("build"),
            words(field.apply("failing"))));
  }

  private static List<String> words(String text) {
    return Stream.of(text.split(" ", -1)).filter(word -> !word.isEmpty()).toList();
  }
}
