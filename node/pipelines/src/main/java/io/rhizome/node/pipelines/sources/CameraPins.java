// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.mesh.v1.CameraPin;
import io.rhizome.node.policy.resources.ServerAddress;
import java.net.URI;
import java.util.Locale;

/** The port to the pinned certificate of one pipeline's camera. Thread-safe. */
public interface CameraPins {
  /**
   * Returns the pin of a camera. If it has none, the given one becomes its pin. Blocks on the disk.
   */
  CameraPin pinIfAbsent(CameraPin shown);

  /**
   * Names a camera by its host and port, so that another path keeps the pin; empty without a host.
   */
  static String cameraOf(URI url) {
    return ServerAddress.of(url, CameraRelay.PORT)
        .map(server -> server.host().toLowerCase(Locale.ROOT) + ":" + server.port())
        .orElse("");
  }
}
