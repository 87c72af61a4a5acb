// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.drift;

import static io.rhizome.node.observability.reports.drift.DriftDetector.lastUseMillis;

import io.rhizome.mesh.v1.DetectorState;
import io.rhizome.mesh.v1.DetectorStates;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.v1.DataSummary;
import io.rhizome.v1.DriftSamples;
import io.rhizome.v1.DriftStatus;
import io.rhizome.v1.DriftSubject;
import io.rhizome.v1.ReferenceChange;
import io.rhizome.v1.Report;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** The detectors of a site, as one of its owners keeps them. A state machine; not thread-safe. */
public final class SiteDrift {
  /** The inputs and outputs of 64 versions of models. */
  static final int MAX_SUBJECTS = 128;

  private static final int MAX_COPY_BYTES = 512 << 10;

  /** A version is replaced if another has had samples for this long, and it has had none. */
  private static final long REPLACED_MILLIS = TimeUnit.MINUTES.toMillis(10);

  private final String site;
  private final Map<DriftSubject, DriftDetector> detectors = new LinkedHashMap<>();
  private final Set<DriftSubject> changed = new LinkedHashSet<>();

  public SiteDrift(String site) {
    this.site = site;
  }

  /** Takes the reports of the site's nodes for one minute. Their first blocks merge, and so on. */
  public void onReports(List<Report> reports, long nowMillis) {
    Map<DriftSubject, List<DriftSamples>> bySubject = new LinkedHashMap<>();
    for (Report report : reports) {
      report
          .getDriftSamplesList()
          .forEach(samples ->
              bySubject
                  .computeIfAbsent(samples.getSubject(), first -> new ArrayList<>())
                  .add(samples));
    }
    bySubject.forEach((subject, ofNodes) ->
        add(subject, ofNodes, (reports.get(0).getMinute() + 1) * Minutes.MILLIS, nowMillis));
  }

  private void add(
      DriftSubject subject, List<DriftSamples> ofNodes, long timeMillis, long nowMillis) {
    if (!detectors.containsKey(subject) && !makeRoom(timeMillis - DriftDetector.IDLE_MILLIS)) {
      return;
    }
    DriftDetector detector =
        detectors.computeIfAbsent(
            subject,
            first -> new DriftDetector(DetectorState.newBuilder().setSubject(subject).build()));
    List<FeatureSums> merged = new ArrayList<>();
    for (DriftSamples samples : ofNodes) {
      for (int i = 0; i < samples.getBlocksCount(); i++) {
        if (i == merged.size()) {
          merged.add(new FeatureSums());
        }
        merged.get(i).add(samples.getBlocks(i));
      }
    }
    boolean restricted = ofNodes.stream().anyMatch(DriftSamples::getRestricted);
    merged.forEach(block -> detector.add(block.toSummary(), restricted, timeMillis, nowMillis));
    changed.add(subject);
  }

  /**
   * If the site is full, forgets the subject that has been unused longest, and since before a time.
   */
  private boolean makeRoom(long unusedSinceMillis) {
    if (detectors.size() >= MAX_SUBJECTS) {
      states()
          .min(Comparator.comparingLong(DetectorState::getUpdatedMillis))
          .filter(oldest -> oldest.getUpdatedMillis() < unusedSinceMillis)
          .ifPresent(oldest -> {
            detectors.remove(oldest.getSubject());
            changed.add(oldest.getSubject());
          });
    }
    return detectors.size() < MAX_SUBJECTS;
  }

  private Stream<DetectorState> states() {
    return detectors.values().stream().map(DriftDetector::state);
  }

  /** Applies an operator's command, and returns the subjects that it replaced. */
  public List<DriftSubject> change(ReferenceChange change, boolean restricted, long timeMillis) {
    Map<DriftSubject, List<DataSummary>> references = new LinkedHashMap<>();
    DriftSubject.Builder named =
        DriftSubject.newBuilder().setModel(change.getModel()).setVersion(change.getVersion());
    references.put(named.build(), change.getInputsList());
    references.put(named.setOutput(true).build(), change.getOutputsList());
    references.values().removeIf(List::isEmpty);
    if (references.isEmpty()) {
      detectors.keySet().stream()
          .filter(known ->
              known.getModel().equals(change.getModel())
                  && (change.getVersion() == 0 || known.getVersion() == change.getVersion()))
          .forEach(known -> references.put(known, List.of()));
    }
    references.forEach((subject, blocks) -> {
      // A command wins even if the clock of its node is behind that of the previous command's.
      long setMillis =
          Math.max(timeMillis, state(subject).map(known -> known.getSetMillis() + 1).orElse(0L));
      DetectorState.Builder state =
          DetectorState.newBuilder()
              .setSubject(subject)
              .setSetMillis(setMillis)
              .setUpdatedMillis(setMillis)
              .setRestricted(restricted);
      blocks.forEach(block ->
          state
              .addReference(new FeatureSums().add(block).toSummary())
              .setFromFile(true)
              .setLearnedMillis(setMillis));
      adopt(state.build(), timeMillis);
    });
    return List.copyOf(references.keySet());
  }

  /**
   * Takes a detector from the disk or from another node of the site, if it supersedes this one's.
   */
  public void adopt(DetectorState offered, long nowMillis) {
    boolean wanted =
        state(offered.getSubject())
            .map(own -> DriftDetector.precedence(nowMillis).compare(offered, own) > 0)
            .orElseGet(() -> makeRoom(offered.getUpdatedMillis()));
    if (wanted) {
      detectors.put(offered.getSubject(), new DriftDetector(offered));
      changed.add(offered.getSubject());
    }
  }

  /** The stamps of all detectors, for {@link #superseding} at another node. */
  public DetectorStates stamps() {
    DetectorStates.Builder stamps = DetectorStates.newBuilder();
    states()
        .forEach(state ->
            stamps.addStates(state.toBuilder().clearReference().clearRecent().clearPending()));
    return stamps.build();
  }

  /** Returns detectors that a node with these stamps should adopt. Its next call gets the rest. */
  public DetectorStates superseding(DetectorStates stamps, long nowMillis) {
    Map<DriftSubject, DetectorState> theirs = new HashMap<>();
    stamps.getStatesList().forEach(stamp -> theirs.put(stamp.getSubject(), stamp));
    DetectorStates.Builder newer = DetectorStates.newBuilder();
    int bytes = 0;
    for (DetectorState own : states().toList()) {
      DetectorState other = theirs.get(own.getSubject());
      if (bytes < MAX_COPY_BYTES
          && (other == null || DriftDetector.precedence(nowMillis).compare(own, other) > 0)) {
        bytes += own.getSerializedSize();
        newer.addStates(own);
      }
    }
    return newer.build();
  }

  /** Returns the subjects that have changed or were forgotten since the last call. */
  public List<DriftSubject> takeChanged() {
    List<DriftSubject> taken = List.copyOf(changed);
    changed.clear();
    return taken;
  }

  public Optional<DetectorState> state(DriftSubject subject) {
    return Optional.ofNullable(detectors.get(subject)).map(DriftDetector::state);
  }

  /**
   * The status of each subject. {@code withheld} marks those whose features must stay at the site.
   */
  public List<DriftStatus> statuses(long nowMillis) {
    Map<String, DetectorState> lastUsed = new HashMap<>();
    states()
        .sorted(Comparator.comparingLong(state -> lastUseMillis(state, nowMillis)))
        .forEach(state -> lastUsed.put(state.getSubject().getModel(), state));
    List<DriftStatus> statuses = new ArrayList<>();
    detectors.forEach((subject, detector) -> {
      DriftStatus.Builder status =
          detector.status(nowMillis).setSite(site).setWithheld(detector.state().getRestricted());
      DetectorState current = Objects.requireNonNull(lastUsed.get(subject.getModel()));
      boolean replaced =
          subject.getVersion() != current.getSubject().getVersion()
              && lastUseMillis(current, nowMillis) - lastUseMillis(detector.state(), nowMillis)
                  > REPLACED_MILLIS;
      statuses.add((replaced ? status.setState("idle") : status).build());
    });
    return statuses;
  }
}
