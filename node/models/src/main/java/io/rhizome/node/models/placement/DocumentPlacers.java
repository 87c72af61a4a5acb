// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.models.placement.PlacementDocuments.Document;
import io.rhizome.node.policy.resources.KnownRules;
import io.rhizome.node.policy.resources.RouterSpec;
import io.rhizome.scheduler.placers.GuardedPlacer;
import io.rhizome.scheduler.placers.Placer;
import io.rhizome.text.Printable;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The users' placement rules that some documents name, and their faults. Thread-safe. */
final class DocumentPlacers {
  private static final Logger log = LoggerFactory.getLogger(DocumentPlacers.class);
  private static final int MAX_FAULTS = 100;
  private static final int MAX_FAULT_CHARS = 300;

  private final Map<String, Placer> byDocument = new TreeMap<>();
  private final SortedMap<String, Problem> unusable = new TreeMap<>();

  /** The fault of the latest plan for each model that had one. */
  private final Map<String, Problem> faults = new ConcurrentHashMap<>();

  DocumentPlacers(List<Document> documents) {
    for (Document document : documents) {
      RouterSpec rule = document.spec().rule();
      if (rule.name().isEmpty()) {
        continue;
      }
      try {
        KnownRules.get()
            .placers()
            .create(rule.name(), rule.parameters())
            .ifPresent(placer -> byDocument.put(document.name(), placer));
      } catch (IllegalArgumentException e) {
        unusable.put(
            document.name(),
            ProblemKind.PLACEMENT_RULE.ofThisNode(
                "it lacks the placement rule '%s' of Placement/%s, or that rule refuses its parameters; it only keeps the minimum of copies"
                    .formatted(rule.name(), document.name()),
                "restart the node with `--plugin JAR`, or remove spec.rule"));
      }
    }
  }

  /** Returns the rule of the first document that names one; null if none does. */
  @Nullable GuardedPlacer find(List<Document> applying, String model) {
    for (Document document : applying) {
      Placer placer = byDocument.get(document.name());
      if (placer != null) {
        return new GuardedPlacer(placer::choose, fault -> onAnswer(document, model, fault));
      }
      if (unusable.containsKey(document.name())) {
        return GuardedPlacer.KEEP;
      }
    }
    return null;
  }

  private void onAnswer(Document document, String model, String fault) {
    if (fault.isEmpty()) {
      faults.remove(model);
    } else if (faults.size() < MAX_FAULTS) {
      String summary =
          "the placement rule '%s' of Placement/%s fails for %s, whose copies stay where they are: it %s"
              .formatted(
                  document.spec().rule().name(),
                  document.name(),
                  model,
                  Printable.escape(fault.substring(0, Math.min(fault.length(), MAX_FAULT_CHARS))));
      Problem problem =
          ProblemKind.PLACEMENT_RULE.ofThisNode(summary, "correct the rule, or remove spec.rule");
      if (faults.put(model, problem) == null) {
        log.warn(summary);
      }
    }
  }

  /** Returns the first problem, because all those of one node have the same identity. */
  Optional<Problem> problem() {
    return Stream.concat(unusable.values().stream(), new TreeMap<>(faults).values().stream())
        .findFirst();
  }
}
