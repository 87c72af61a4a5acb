// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.models;

import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;

/** The model {@code lone}. No second holder hides a failure of the path to it. */
public final class LoneModel {
  public static final LinearModel MODEL = new LinearModel("lone", 6, 0);

  private LoneModel() {}

  public static MeshNode holder(Stage stage) {
    return stage.permanent().get(0);
  }
}
