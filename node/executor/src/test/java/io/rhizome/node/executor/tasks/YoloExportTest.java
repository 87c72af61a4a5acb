// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.steps.Letterbox;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class YoloExportTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          task        | segment                     | [1,3,64,64]     | [1,37,84]   | for segmentation
          task        | obb                         | [1,3,64,64]     | [1,6,84]    | for rotated boxes
          head        | RTDETRDecoder               | [1,3,64,64]     | [1,300,6]   | RT-DETR
          description | Ultralytics rt-detr-l model | [1,3,64,64]     | [1,300,6]   | RT-DETR
          names       | {1: "cat"}                  | [1,3,64,64]     | [1,5,84]    | number the classes from 0
          task        | detect                      | [1,3,64,64]     | [1,252,85]  | gives [1, 5, N] or [1, N, 6]
          stride      | 32                          | [1,3,64,64]     | [1,252,6]   | the original YOLOv5
          task        | detect                      | [4,3,64,64]     | [4,5,84]    | batch=1
          task        | detect                      | [-1,3,-1,-1]    | [-1,5,-1]   | no 'imgsz'
          task        | detect                      | [1,3,2048,2048] | [1,5,84]    | smaller imgsz
          """)
  void namesWhatItCannotRead(String key, String value, String input, String output, String reason) {
    assertThatThrownBy(() -> read(key, value, input, output))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void readsHeightBeforeWidth() throws IOException {
    assertThat(read("imgsz", "[1088, 1920]", "[-1,3,-1,-1]", "[-1,5,-1]").box())
        .isEqualTo(new Letterbox(1088, 1920, 64));
    assertThat(read("task", "detect", "[1,1,256,416]", "[1,5,84]").box())
        .isEqualTo(new Letterbox(256, 416, 0));
  }

  @Test
  void needsNoStride() throws IOException {
    var metadata = new TreeMap<>(Map.of("names", "{0: 'cat'}", "imgsz", "[64, 64]"));

    assertThat(TaskType.of(TaskFiles.none().forOnnx(metadata))).contains(TaskType.YOLO_DETECTION);
  }

  private static YoloExport read(String key, String value, String input, String output)
      throws IOException {
    TreeMap<String, String> metadata = new TreeMap<>(Map.of("names", "{0: 'cat'}", "stride", "64"));
    metadata.put(key, value);
    return YoloExport.read(
        TaskFiles.none().forOnnx(metadata),
        TestRepository.specs("images:FP32" + input),
        TestRepository.specs("output0:FP32" + output));
  }
}
