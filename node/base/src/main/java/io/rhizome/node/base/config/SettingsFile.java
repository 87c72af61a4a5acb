// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.text.TextFiles;
import io.rhizome.text.YamlDocument;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The values of a YAML file by dotted key. */
final class SettingsFile {
  private final YamlDocument document;
  private final SortedMap<String, Setting> settings = new TreeMap<>();

  private SettingsFile(YamlDocument document) {
    this.document = document;
    add("", "", document.root());
  }

  /** Reads the file; lists of values are joined by commas. */
  static SortedMap<String, Setting> read(Path file) throws IOException {
    return new SettingsFile(YamlDocument.parse(file.toString(), TextFiles.read(file))).settings;
  }

  private void add(String prefix, String pointer, ObjectNode section) {
    for (Map.Entry<String, JsonNode> field : section.properties()) {
      String key = prefix + field.getKey();
      String at = YamlDocument.child(pointer, field.getKey());
      if (field.getValue() instanceof ObjectNode nested) {
        add(key + ".", at, nested);
      } else if (settings.put(key, setting(key, at, field.getValue())) != null) {
        throw document.refuse(at, "key '" + key + "' appears twice");
      }
    }
  }

  private Setting setting(String key, String pointer, JsonNode value) {
    if (!value.isArray()) {
      return Setting.fromFile(value.asText(""), document.at(pointer), false);
    }
    List<String> texts = new ArrayList<>();
    for (JsonNode item : value) {
      if (item.isContainerNode()) {
        throw document.refuse(
            pointer + "/" + texts.size(), "each entry of '" + key + "' is one value");
      }
      texts.add(item.asText(""));
    }
    return Setting.fromFile(String.join(",", texts), document.at(pointer), true);
  }
}
