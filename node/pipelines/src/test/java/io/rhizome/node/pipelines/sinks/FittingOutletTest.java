// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.executor.image.JpegEncoder;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Test;

class FittingOutletTest implements Outlet {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final List<byte[]> received = new ArrayList<>();
  private long nowNanos;
  private final SizeLimit limit = new SizeLimit(Snapshots::smallerResults, () -> nowNanos);
  private final Outlet outlet = new FittingOutlet(this, limit);
  private int maxBytes = Integer.MAX_VALUE;
  private int brokenConnections;
  private int refusals;

  @Override
  public int batchSize() {
    return 20;
  }

  @Override
  public Receipt deliver(List<byte[]> records) {
    if (brokenConnections-- > 0 || records.get(0).length > maxBytes) {
      refusals++;
      return Receipt.refusedAsTooLarge("closed");
    }
    received.addAll(records);
    return Receipt.ACCEPTED;
  }

  private static byte[] result(Random random) throws IOException {
    BufferedImage image =
        new BufferedImage(
            1 + random.nextInt(150), 1 + random.nextInt(150), BufferedImage.TYPE_INT_RGB);
    image.setRGB(
        0, 0, image.getWidth(), image.getHeight(), random.ints(150 * 150).toArray(), 0, 150);
    ObjectNode json =
        JSON.createObjectNode().put("label", "Tür 门").put("score", random.nextDouble());
    json.putObject("payload").put("n", 1).put("snapshot", "not an image");
    return JSON.writeValueAsBytes(json.put("snapshot", JpegEncoder.encode(image)));
  }

  @Test
  void eachResultArrivesOnceAndDiffersOnlyInASnapshotThatIsMarked() throws Exception {
    List<String> fits = new ArrayList<>();
    for (int seed = 0; seed < 60; seed++) {
      Random random = new Random(seed);
      byte[] result = result(random);
      maxBytes = 250 << random.nextInt(8);
      nowNanos += Duration.ofMinutes(10).toNanos();
      outlet.deliver(List.of(result));

      assertThat(received).as("seed %d", seed).hasSize(seed + 1);
      ObjectNode arrived = (ObjectNode) JSON.readTree(received.get(seed));
      String fit = arrived.path("snapshotFit").asText();
      fits.add(fit);
      assertThat(result.length <= maxBytes)
          .as("seed %d", seed)
          .isEqualTo(fit.isEmpty())
          .isEqualTo(limit.fault().isEmpty());
      if (!fit.equals("omitted")) {
        assertThat(ImageIO.read(new ByteArrayInputStream(arrived.remove("snapshot").binaryValue())))
            .isNotNull();
      }
      arrived.remove("snapshotFit");
      assertThat(arrived)
          .as("seed %d", seed)
          .isEqualTo(((ObjectNode) JSON.readTree(result)).remove(List.of("snapshot")));
    }
    assertThat(fits).contains("", "reduced", "omitted");
  }

  @Test
  void aKnownLimitCostsNoFurtherRefusal() throws Exception {
    byte[] result = result(new Random(1));
    maxBytes = result.length - 1;
    outlet.deliver(List.of(result));
    refusals = 0;

    assertThat(outlet.deliver(List.of(result))).isEqualTo(Receipt.ACCEPTED);
    assertThat(refusals).isZero();
  }

  @Test
  void neitherAReceiverThatRefusesAllNorOneBrokenConnectionCostsASnapshot() throws Exception {
    byte[] result = result(new Random(1));
    brokenConnections = 100;
    assertThat(outlet.deliver(List.of(result)).isAccepted()).isFalse();
    brokenConnections = 1;
    outlet.deliver(List.of(result));

    assertThat(received).containsExactly(result);
    assertThat(limit.fault()).isEmpty();
  }

  @Test
  void aFieldOfThePayloadIsNeverTakenForTheSnapshot() throws Exception {
    ObjectNode json = (ObjectNode) JSON.readTree(result(new Random(1)));
    json.remove("snapshot");

    assertThat(Snapshots.smallerResults(JSON.writeValueAsBytes(json))).isEmpty();
  }
}
