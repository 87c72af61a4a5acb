// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Applies every policy example of the docs to a real node. The node has no network but its own
 * loopback, because the examples name cameras, brokers and receivers.
 */
final class DocumentedPolicyIT {
  private static final Pattern CODE = Pattern.compile("(?ms)^ *```\\w*\\n(.*?)^ *```");
  private static final Pattern HERE_DOCUMENT = Pattern.compile("(?ms)<<'END'\\n(.*?)^ *END$");

  /** A document on one line, in quotes, in a simulator's scenario or in the chart's values. */
  private static final Pattern QUOTED =
      Pattern.compile("(?m)(?:['`]|^ +(?:- )?)(\\{kind: [A-Z].*?})(?:['`]|$)");

  /** The kinds of policy begin with a capital, unlike those of the simulator's scenarios. */
  private static final Pattern KIND = Pattern.compile("\\bkind: [A-Z]");

  private static final Pattern NAME = Pattern.compile("kind: (\\w+),?\\s+name: ([\\w.-]+)");

  private final Checkout checkout = Checkout.find();

  @Test
  void aNodeAcceptsEveryExample() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    List<String> examples = examples();
    assertThat(examples).hasSizeGreaterThan(15);
    try (WanBed bed = WanBed.open();
        WanMesh mesh =
            WanMesh.create(checkout, List.of(bed.addSite("a", WanLink.ofMillis(1)).addHost()))) {
      mesh.startAll();
      mesh.node(1).host().site().cut();
      for (String yaml : batches(examples)) {
        Command applied = mesh.node(1).tryToApply(yaml);
        assertThat(applied.exit()).as("%s%n%s", applied.err(), yaml).isZero();
      }
    }
  }

  private List<String> examples() throws IOException {
    List<String> all = new ArrayList<>();
    try (Stream<Path> docs = Files.walk(checkout.root().resolve("docs"))) {
      for (Path page :
          Stream.concat(docs, Stream.of(checkout.root().resolve("README.md")))
              .filter(file -> file.toString().endsWith(".md"))
              .sorted()
              .toList()) {
        String text = Files.readString(page);
        List<String> found = new ArrayList<>(groups(QUOTED, text));
        for (String code : groups(CODE, text)) {
          List<String> files =
              KIND.matcher(code.stripLeading()).lookingAt()
                  ? List.of(code)
                  : groups(HERE_DOCUMENT, code);
          files.forEach(file -> found.addAll(List.of(file.split("(?m)^ *---\\n", -1))));
        }
        found.removeIf(example -> !KIND.matcher(example).find());
        assertThat(kinds(String.join("\n", found)))
            .as("examples that were found in %s", page)
            .isGreaterThanOrEqualTo(kinds(String.join("\n", groups(CODE, text))));
        found.forEach(example -> all.add(example.stripIndent()));
      }
    }
    return all;
  }

  private static List<String> groups(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static long kinds(String text) {
    return KIND.matcher(text).results().count();
  }

  /** Joins the examples into few files, none of which names a resource twice. */
  private static List<String> batches(List<String> examples) {
    List<List<String>> batches = new ArrayList<>();
    Map<String, Integer> nextBatch = new HashMap<>();
    for (String example : examples) {
      List<String> names =
          NAME.matcher(example).results().map(name -> name.group(1) + "/" + name.group(2)).toList();
      int batch = names.stream().mapToInt(name -> nextBatch.getOrDefault(name, 0)).max().orElse(0);
      names.forEach(name -> nextBatch.put(name, batch + 1));
      if (batch == batches.size()) {
        batches.add(new ArrayList<>());
      }
      batches.get(batch).add(example);
    }
    return batches.stream().map(batch -> String.join("\n---\n", batch)).toList();
  }
}
