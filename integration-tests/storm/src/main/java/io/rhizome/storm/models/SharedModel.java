// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.models;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The model {@code shared}, which takes 150 ms to return the pixels of its images. Its two holders
 * share each request. No two images of a request are equal, so an answer shows a row out of place.
 * Each version multiplies the pixels by its number.
 */
public final class SharedModel {
  public static final String NAME = "shared";
  private static final int IMAGES = 16;

  private SharedModel() {}

  /** Pins the model at the holders of {@link PlainModel}. */
  public static void provide(Stage stage) {
    push(stage, NAME, 1, 150).orThrow();
  }

  /**
   * Pushes a version to those holders, under a name that begins with {@value #NAME}. Its self-test
   * takes 75 times its service time at each load, and a node's start waits for all of its copies.
   */
  public static Program push(Stage stage, String name, int version, int serviceMillis) {
    List<MeshNode> holders = PlainModel.holders(stage);
    return stage
        .mesh()
        .operate(
            holders.get(0),
            "model",
            "push",
            "--engine=timer",
            "--name=" + name,
            "--model-version=" + version,
            "--param=service_millis=" + serviceMillis,
            "--param=echo=true",
            "--input=x:FP32[-1,1,1,1]",
            "--output=y:FP32[-1,1,1,1]",
            "--preprocess=decode(gray) resize(1,1) scale(" + version + ")",
            "--on="
                + holders.stream().map(MeshNode::name).distinct().collect(Collectors.joining(",")));
  }

  /** Returns the gray value of each image of a request. */
  static List<Integer> pixels(long x) {
    return IntStream.range(0, IMAGES).mapToObj(i -> 4 * i + (int) ((x >> (2 * i)) & 3)).toList();
  }

  static String body(long x) {
    ArrayNode images = JsonNodeFactory.instance.arrayNode();
    pixels(x).forEach(gray -> images.add(image(gray)));
    return "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"BYTES\",\"shape\":[%d],\"data\":%s}]}"
        .formatted(IMAGES, images);
  }

  /** Returns a BMP file of one pixel. All its bytes are ASCII, so JSON can carry it. */
  private static String image(int gray) {
    ByteBuffer file = ByteBuffer.allocate(58).order(ByteOrder.LITTLE_ENDIAN);
    file.put((byte) 'B').put((byte) 'M').putInt(58).putInt(0).putInt(54);
    file.putInt(40).putInt(1).putInt(1).putShort((short) 1).putShort((short) 24);
    return new String(file.putInt(54, gray * 0x010101).array(), StandardCharsets.US_ASCII);
  }
}
