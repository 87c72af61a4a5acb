// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The maker of a GPU. */
public enum Vendor {
  NVIDIA("NVIDIA", 0x10de, "NVIDIA|GeForce|Tesla|Quadro"),
  AMD("AMD", 0x1002, "AMD|Radeon"),
  INTEL("Intel", 0x8086, "Intel"),
  APPLE("Apple", 0x106b, "Apple"),
  OTHER("another", -1, "");

  private final String label;
  private final int pciId;
  private final Pattern names;

  Vendor(String label, int pciId, String names) {
    this.label = label;
    this.pciId = pciId;
    this.names = Pattern.compile(names);
  }

  public static Vendor ofPciId(int id) {
    return Stream.of(values()).filter(vendor -> vendor.pciId == id).findFirst().orElse(OTHER);
  }

  static Vendor ofName(String product) {
    return Stream.of(values())
        .filter(vendor -> vendor.names.matcher(product).find())
        .findFirst()
        .orElse(OTHER);
  }

  /** Returns a name for a GPU whose product name is unknown, such as {@code AMD GPU}. */
  public String genericName() {
    return label + " GPU";
  }
}
