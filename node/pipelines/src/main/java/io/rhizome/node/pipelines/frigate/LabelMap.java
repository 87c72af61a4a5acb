// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import io.rhizome.text.ConfigException;
import io.rhizome.text.InputException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The numbers by which Frigate knows labels. Immutable. */
final class LabelMap {
  /** The categories of the COCO data set in the order of their ids, as in Frigate's default map. */
  private static final String COCO_CATEGORIES =
      """
      person,bicycle,car,motorcycle,airplane,bus,train,truck,boat,traffic light,fire hydrant,\
      street sign,stop sign,parking meter,bench,bird,cat,dog,horse,sheep,cow,elephant,bear,zebra,\
      giraffe,hat,backpack,umbrella,shoe,eye glasses,handbag,tie,suitcase,frisbee,skis,snowboard,\
      sports ball,kite,baseball bat,baseball glove,skateboard,surfboard,tennis racket,bottle,plate,\
      wine glass,cup,fork,knife,spoon,bowl,banana,apple,sandwich,orange,broccoli,carrot,hot dog,\
      pizza,donut,cake,chair,couch,potted plant,bed,mirror,dining table,window,desk,toilet,door,tv,\
      laptop,mouse,remote,keyboard,cell phone,microwave,oven,toaster,sink,refrigerator,blender,book,\
      clock,vase,scissors,teddy bear,hair drier,toothbrush,hair brush\
      """;

  private static final Pattern NUMBERED = Pattern.compile("(\\d{1,6}) (.*)");

  static final LabelMap COCO = new LabelMap(List.of(COCO_CATEGORIES.split(",", -1)));

  private final Map<String, Integer> numbers = new HashMap<>();

  /** Reads lines with one label each. If the first begins with a number, lines state their own. */
  LabelMap(List<String> lines) {
    boolean numbered = !lines.isEmpty() && NUMBERED.matcher(lines.get(0)).matches();
    for (int i = 0; i < lines.size(); i++) {
      Matcher line = NUMBERED.matcher(lines.get(i));
      if (numbered && line.matches()) {
        numbers.putIfAbsent(line.group(2).strip(), Integer.parseInt(line.group(1)));
      } else {
        numbers.putIfAbsent(lines.get(i).strip(), i);
      }
    }
  }

  static LabelMap read(Path file) {
    try {
      return new LabelMap(TextFiles.read(file).lines().toList());
    } catch (IOException | InputException e) {
      throw new ConfigException(
          "'frigate.labels' must name a text file with one label a line: " + e.getMessage(), e);
    }
  }

  Optional<Integer> numberOf(String label) {
    return Optional.ofNullable(numbers.get(label));
  }
}
