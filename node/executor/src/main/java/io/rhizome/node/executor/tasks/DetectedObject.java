// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.image.ImageSize;
import java.util.List;

/** An object in an image. The edges of its box are fractions of the image's width and height. */
record DetectedObject(
    String label, double score, double left, double top, double right, double bottom) {
  /** Writes an element of {@value TaskOutputs#DETECTIONS}, with boxes cut to the image. */
  static String toJson(List<DetectedObject> objects, ImageSize size, int row)
      throws InferenceException {
    ArrayNode list = JsonNodeFactory.instance.arrayNode();
    for (DetectedObject object : objects) {
      if (Double.isNaN(object.left + object.top + object.right + object.bottom)) {
        throw InferenceException.notANumber(row, Double.NaN);
      }
      list.addObject()
          .put("label", object.label)
          .put("score", Math.round(1e6 * object.score) / 1e6)
          .putObject("box")
          .put("xmin", pixel(object.left, size.width()))
          .put("ymin", pixel(object.top, size.height()))
          .put("xmax", pixel(object.right, size.width()))
          .put("ymax", pixel(object.bottom, size.height()));
    }
    return list.toString();
  }

  private static int pixel(double share, int side) {
    return Math.round((float) Math.max(0, Math.min(1, share)) * side);
  }
}
