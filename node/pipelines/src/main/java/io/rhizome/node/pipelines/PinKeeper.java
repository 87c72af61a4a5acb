// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CameraPin;
import io.rhizome.node.pipelines.sources.CameraPins;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.store.state.StateDirectory;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the pinned certificate of a pipeline's camera across restarts and moves. Each candidate
 * saves the pin. The owner sends it with each claim, and every node that has it sends it for a
 * while after the candidates change, so that a new node knows it before its first turn.
 * Thread-safe.
 *
 * <p>Only a {@code fingerprint} in the document replaces a pin. It stays the pin if a later
 * document lacks the field.
 */
final class PinKeeper implements CameraPins {
  /** A node that has just joined gets its policy well within this time. */
  private static final long OFFER_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final NotesFile<CameraPin> file;

  /** The default instance, which names no camera, if there is no pin. */
  private CameraPin pin;

  private List<NodeId> candidates = List.of();
  private long changedNanos;

  PinKeeper(StateDirectory directory, String pipeline, Executor blocking) {
    file = new NotesFile<>(directory, pipeline, CameraPin.parser(), blocking);
    pin = file.read().orElse(CameraPin.getDefaultInstance());
    file.setSaved(pin);
  }

  @Override
  public CameraPin pinIfAbsent(CameraPin shown) {
    synchronized (this) {
      if (pin.getCamera().equals(shown.getCamera())) {
        return pin;
      }
      pin = shown;
    }
    file.saveNow(shown);
    return shown;
  }

  /** Saves the pin if it has changed, and returns it if the other candidates are to get it now. */
  synchronized Optional<CameraPin> onRound(
      long nowNanos, PipelineSpec spec, List<NodeId> current, NodeId self, boolean claims) {
    String camera = cameraOf(spec);
    if (!(spec.source() instanceof PipelineSpec.Video video) || camera.isEmpty()) {
      return Optional.empty();
    }
    boolean known = pin.getCamera().equals(camera);
    String stated = video.trust().fingerprint();
    if (!stated.isEmpty()
        && (known ? !stated.equals(pin.getFingerprint()) : current.contains(self))) {
      pin =
          CameraPin.newBuilder()
              .setCamera(camera)
              .setFingerprint(stated)
              .setReplacements(known ? pin.getReplacements() + 1 : 1)
              .build();
    }
    file.save(pin);
    if (!current.equals(candidates)) {
      candidates = current;
      changedNanos = nowNanos;
    }
    return Optional.of(pin)
        .filter(own -> own.getCamera().equals(camera))
        .filter(own -> claims || nowNanos - changedNanos < OFFER_NANOS);
  }

  /** Takes another node's pin if this node has none, or if an operator has replaced its own. */
  synchronized void onPin(PipelineSpec spec, CameraPin theirs, boolean mayReplace) {
    String camera = cameraOf(spec);
    if (!camera.isEmpty()
        && theirs.getCamera().equals(camera)
        && (!pin.getCamera().equals(camera)
            || (mayReplace && theirs.getReplacements() > pin.getReplacements()))) {
      pin = theirs;
    }
  }

  /** Returns an empty text unless the pipeline checks the certificate of a camera. */
  private static String cameraOf(PipelineSpec spec) {
    URI url =
        spec.source() instanceof PipelineSpec.Video video && video.checksCertificate()
            ? video.camera()
            : null;
    return url == null ? "" : CameraPins.cameraOf(url);
  }

  /** Removes the pin of a deleted pipeline from the disk. */
  void deleteFile() {
    file.delete();
  }
}
