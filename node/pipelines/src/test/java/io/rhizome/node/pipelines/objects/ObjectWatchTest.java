// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.node.executor.image.YuvColours;
import io.rhizome.node.executor.image.YuvImage;
import io.rhizome.node.pipelines.sources.Frame;
import io.rhizome.node.pipelines.steps.Finding;
import io.rhizome.node.policy.resources.PipelineSpec;
import java.awt.Rectangle;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Shows a watch a gray scene with a clock, at five frames a second, as a run does. */
class ObjectWatchTest {
  private static final int SIDE = 192;
  private static final String SPEC =
      """
      source: {file: a.mp4}
      steps: [{model: m}]
      objects: {masks: {tree: [[0.7, 0.7], [1, 0.7], [1, 1], [0.7, 1]]}}
      sinks: [{webhook: 'http://127.0.0.1/', snapshot: true}]
      """;

  private final List<ObjectWatch.Event> events = new ArrayList<>();
  private ObjectWatch watch;
  private List<Finding> findings = List.of();
  private int frames;
  private int inferences;

  @BeforeEach
  void createWatch() throws IOException {
    watch =
        new ObjectWatch(
            PipelineSpec.read("p", new YAMLMapper().readTree(SPEC)),
            SceneNotes.getDefaultInstance());
  }

  private static void fill(byte[] planes, Rectangle area, int brightness) {
    for (int y = area.y; y < area.y + area.height; y++) {
      Arrays.fill(planes, y * SIDE + area.x, y * SIDE + area.x + area.width, (byte) brightness);
    }
  }

  private void show(int count, Rectangle... objects) throws IOException {
    for (int i = 0; i < count; i++, frames++) {
      byte[] planes = new byte[(int) YuvImage.sizeBytes(SIDE, SIDE)];
      Arrays.fill(planes, (byte) 128);
      Arrays.stream(objects).forEach(object -> fill(planes, object, 30));
      int seconds = frames / 5;
      fill(planes, new Rectangle(40, 4, 6, 8), 20 + 23 * (seconds % 10));
      fill(planes, new Rectangle(32, 4, 6, 8), 20 + 40 * (seconds / 10 % 6));
      fill(planes, new Rectangle(150, 150, 40, 40), new Random(frames).nextInt(256));
      YuvImage image =
          YuvImage.read(new ByteArrayInputStream(planes), SIDE, SIDE, YuvColours.BT601_LIMITED);
      Frame frame = new Frame(image, 200L * frames);
      boolean repeated = watch.stillFrames().isUnchanged(frame);
      if (!repeated) {
        inferences++;
        findings = Arrays.stream(objects).map(ObjectWatchTest::findingOf).toList();
      }
      events.addAll(watch.observe("f" + frames, frame, findings, repeated));
    }
  }

  private static Finding findingOf(Rectangle box) {
    ObjectNode fields = JsonNodeFactory.instance.objectNode();
    fields
        .putObject("box")
        .put("xmin", box.x)
        .put("ymin", box.y)
        .put("xmax", box.x + box.width)
        .put("ymax", box.y + box.height);
    return new Finding("car", 0.9, "m", fields, List.of());
  }

  private List<String> types() {
    return events.stream().map(event -> event.fields().path("event").asText()).toList();
  }

  @Test
  void aClockAndAMaskedTreeCostAFewInferencesEvenOverAParkedCar() throws IOException {
    show(600, new Rectangle(0, 0, 90, 60));

    assertThat(inferences).isLessThan(12);
    assertThat(types()).containsExactly("entered");
  }

  @Test
  void anObjectThatAppearsUnderTheClockEntersAndLeaves() throws IOException {
    show(300);
    show(50, new Rectangle(30, 0, 18, 30));
    show(100);

    assertThat(types()).containsExactly("entered", "left");
    assertThat(inferences).isLessThan(25);
  }

  @Test
  void theSnapshotShowsTheObjectWhenItWasLargestWithItsBox() throws IOException {
    for (int side : new int[] {40, 44, 48, 52, 60, 52, 48, 44, 40}) {
      show(2, new Rectangle(40, 50, side, side));
    }
    show(60);

    assertThat(types()).containsExactly("entered", "left");
    BufferedImage best = ImageIO.read(new ByteArrayInputStream(events.get(1).snapshot()));
    int edge = best.getRGB(99, 80);
    assertThat((edge >> 8) & 0xff).as("green").isGreaterThan(((edge >> 16) & 0xff) + 40);
    assertThat(best.getRGB(92, 80) & 0xff).as("the dark object").isLessThan(60);
  }

  @Test
  void findingsWithoutBoxesAreNoticed() throws IOException {
    byte[] planes = new byte[(int) YuvImage.sizeBytes(8, 8)];
    Frame frame =
        new Frame(
            YuvImage.read(new ByteArrayInputStream(planes), 8, 8, YuvColours.BT601_LIMITED), 0);
    Finding label = new Finding("cat", 1, "m", JsonNodeFactory.instance.objectNode(), List.of());

    assertThat(watch.observe("f", frame, List.of(label), false)).isEmpty();
    assertThat(watch.lacksBoxes()).isTrue();
  }
}
