// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.node.policy.resources.ObjectSpec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SceneTest {
  private static final String GATE = "lines: {gate: [[0.5, 0.3], [0.5, 1]]}";
  private static final String YARD = "zones: {yard: [[0.5, 0], [1, 0], [1, 1], [0.5, 1]]}";

  private final List<ObjectEvent> events = new ArrayList<>();
  private Scene scene = scene("", SceneNotes.getDefaultInstance());
  private long millis;
  private long periodMillis = 200;

  private static Scene scene(String objects, SceneNotes notes) {
    try {
      return new Scene(
          ObjectSpec.read(new YAMLMapper().readTree("objects: {" + objects + "}")), notes);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private void watch(String objects) {
    scene = scene(objects, scene.notes());
  }

  private static Detection at(double x, double y) {
    return new Detection(new Box(x - 0.03, y - 0.2, x + 0.03, y), "person", 0.9, 0);
  }

  private void show(int frames, Detection... boxes) {
    List<Detection> numbered = new ArrayList<>();
    for (Detection one : boxes) {
      numbered.add(new Detection(one.box(), one.label(), one.score(), numbered.size()));
    }
    for (int i = 0; i < frames; i++) {
      millis += periodMillis;
      events.addAll(scene.onFrame("f" + millis, millis, numbered));
    }
  }

  /** Walks at a seventh of the frame a second. */
  private void walk(double from, double to, double y) {
    long steps = Math.round(Math.abs(to - from) * 7_000 / periodMillis);
    for (int i = 0; i <= steps; i++) {
      show(1, at(from + (to - from) * i / steps, y));
    }
  }

  private List<String> deeds() {
    return events.stream().map(one -> (one.type().text() + " " + one.direction()).strip()).toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {40, 200, 1_000})
  void anObjectThatGoesThereAndBackKeepsItsIdAtAnyFrameRate(int period) {
    periodMillis = period;
    watch(GATE + ", " + YARD);
    walk(0.1, 0.9, 0.8);
    show(2_000 / period, at(0.9, 0.8));
    walk(0.9, 0.1, 0.8);

    assertThat(deeds())
        .containsExactlyInAnyOrder("crossed right", "entered", "crossed left", "left");
    assertThat(events.stream().map(event -> event.track().id()).distinct()).hasSize(1);
    assertThat(events.stream().map(ObjectEvent::id)).doesNotHaveDuplicates();
    assertThat(scene.counts().toString())
        .isEqualTo("{\"zones\":{\"yard\":{}},\"lines\":{\"gate\":{\"left\":1,\"right\":1}}}");
  }

  @Test
  void theDirectionIsThatOnTheScreenWhicheverEndComesFirst() {
    watch("lines: {a: [[0, 0.6], [1, 0.6]], b: [[1, 0.6], [0, 0.6]]}");
    for (int i = 0; i < 20; i++) {
      show(1, at(0.5, 0.3 + 0.03 * i));
    }
    assertThat(deeds()).containsExactly("crossed down", "crossed down");
  }

  @Test
  void walkingAroundTheEndOfALineIsNoCrossing() {
    watch(GATE);
    walk(0.1, 0.9, 0.25);
    assertThat(events).isEmpty();
  }

  @Test
  void anObjectThatJittersOnAnEdgeEntersOnceAndNeverCrosses() {
    watch(GATE + ", " + YARD);
    Random random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      show(1, at(0.488 + 0.024 * random.nextDouble(), 0.8));
    }
    assertThat(deeds()).containsExactly("entered");
  }

  @Test
  void aVanishedObjectLeavesWithTheTimeThatItWasSeen() {
    show(51, at(0.3, 0.8));
    show(60);

    assertThat(deeds()).containsExactly("entered", "left");
    assertThat(events.get(0).counts()).isEqualTo(Map.of("person", 1L));
    assertThat(events.get(1).counts()).isEmpty();
    assertThat(events.get(1).durationMillis()).isEqualTo(10_000);
  }

  @Test
  void aStandingObjectSurvivesBeingHiddenAndHidesNoOther() {
    show(20, at(0.3, 0.8));
    show(30);
    show(20, at(0.3, 0.8), at(0.8, 0.8));

    assertThat(deeds()).containsExactly("entered", "entered");
    assertThat(events.get(1).counts()).isEqualTo(Map.of("person", 2L));
  }

  @Test
  void weakBoxesContinueAnObjectAndBeginNone() {
    Detection weak = new Detection(at(0.3, 0.8).box(), "person", 0.3, 0);
    show(20, weak);
    assertThat(events).isEmpty();
    show(3, at(0.3, 0.8));
    show(100, weak);
    assertThat(deeds()).containsExactly("entered");
  }

  @Test
  void aDetectorThatWaversBetweenLabelsSeesOneObject() {
    Detection other = new Detection(at(0.3, 0.8).box(), "statue", 0.8, 0);
    show(5, at(0.3, 0.8), other);
    show(100, other);
    assertThat(deeds()).containsExactly("entered");
  }

  @Test
  void briefSmallAndMaskedBoxesAreNoObjects() {
    watch("minSize: 0.1, masks: {street: [[0, 0], [0.4, 0], [0.4, 1], [0, 1]]}");
    show(2, at(0.8, 0.8));
    show(100, at(0.2, 0.8), new Detection(new Box(0.6, 0.1, 0.65, 0.19), "person", 0.9, 0));
    assertThat(events).isEmpty();
  }

  @Test
  void unchangedFramesKeepAnObject() {
    show(1, at(0.3, 0.8));
    assertThat(scene.isSettled()).isFalse();
    show(1, at(0.3, 0.8));
    assertThat(scene.isSettled()).isTrue();
    for (int i = 0; i < 1_000; i++) {
      millis += periodMillis;
      events.addAll(scene.onUnchanged(millis));
    }
    assertThat(deeds()).containsExactly("entered");
  }

  @Test
  void theNextOwnerKeepsObjectsAndCountsAndSeesNoCrossingThatItMissed() {
    String objects = GATE + ", zones: {all: [[0, 0], [1, 0], [1, 1], [0, 1]]}";
    watch(objects);
    walk(0.9, 0.45, 0.8);
    String id = events.get(0).track().id();
    events.clear();

    watch(objects);
    millis = 0;
    walk(0.55, 0.9, 0.8);
    assertThat(events).isEmpty();
    assertThat(scene.counts().at("/lines/gate/left").asInt()).isEqualTo(1);

    show(60);
    assertThat(deeds()).containsExactly("left");
    assertThat(events.get(0).track().id()).isEqualTo(id);
  }

  @Test
  void aGapInTheFramesAddsNoCrossing() {
    watch(GATE);
    show(10, at(0.45, 0.8));
    millis += 5_000;
    show(10, at(0.55, 0.8));
    assertThat(events).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5})
  void aCrowdWithJitterAndMissesIsCountedExactly(long seed) {
    watch(GATE);
    Random random = new Random(seed);
    for (int frame = 0; frame < 600; frame++) {
      List<Detection> boxes = new ArrayList<>(List.of(at(0.5, 0.28)));
      for (int walker = 0; walker < 50; walker++) {
        int first = walker / 2 * 20;
        double way = 0.025 * (frame - first);
        if (way >= 0 && way <= 1 && random.nextDouble() > 0.1) {
          double x = walker % 2 == 0 ? way : 1 - way;
          boxes.add(at(x + 0.004 * random.nextGaussian(), walker % 2 == 0 ? 0.7 : 0.8));
        }
      }
      show(1, boxes.toArray(Detection[]::new));
    }
    assertThat(scene.counts().at("/lines/gate").toString()).isEqualTo("{\"left\":25,\"right\":25}");
    assertThat(events.stream().map(event -> event.track().id())).doesNotHaveDuplicates();
  }

  @Test
  void theAssignmentCostsAsLittleAsTheBestOfAll() {
    Random random = new Random(1);
    for (int round = 0; round < 300; round++) {
      int columns = random.nextInt(6);
      double[][] cost = new double[random.nextInt(6)][];
      for (int row = 0; row < cost.length; row++) {
        cost[row] =
            random
                .ints(columns, 0, 30)
                .mapToDouble(c -> c > 24 ? Double.POSITIVE_INFINITY : c)
                .toArray();
      }
      int[] chosen = Assignment.solve(cost, columns, 15);
      double sum = 0;
      for (int row = 0; row < cost.length; row++) {
        sum += chosen[row] == Assignment.NONE ? 15 : cost[row][chosen[row]];
      }
      assertThat(sum).as("round %d", round).isEqualTo(cheapest(cost, 0, 0));
    }
  }

  private static double cheapest(double[][] cost, int row, int usedColumns) {
    if (row == cost.length) {
      return 0;
    }
    double best = 15 + cheapest(cost, row + 1, usedColumns);
    for (int column = 0; column < cost[row].length; column++) {
      if ((usedColumns & (1 << column)) == 0) {
        best =
            Math.min(
                best, cost[row][column] + cheapest(cost, row + 1, usedColumns | (1 << column)));
      }
    }
    return best;
  }
}
