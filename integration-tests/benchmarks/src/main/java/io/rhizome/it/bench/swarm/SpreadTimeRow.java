// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Compares the time of a transfer to five nodes with a plain copy and with BitTorrent. */
final class SpreadTimeRow implements SwarmRow {

  @Override
  public String name() {
    return "time";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    ratio: time until the last node has the file verified and on disk / time of a plain TCP copy
    from a1 to c1. torrent_ratio: the same time / that of aria2c on the same hosts, with pieces
    of 256 KiB and a tracker on a1.
    """
        .lines()
        .toList();
  }

  @Override
  public Readings run(SwarmMesh mesh, Scale scale) throws IOException, InterruptedException {
    Spread spread = mesh.spread(scale);
    double torrent = TorrentRival.seconds(mesh.sites(), spread.file());
    return new Readings()
        .with("swarm_s", spread.seconds())
        .with("plain_s", spread.plainSeconds())
        .with("torrent_s", torrent)
        .with("ratio", spread.seconds() / spread.plainSeconds())
        .with("torrent_ratio", spread.seconds() / torrent);
  }

  @Override
  public Optional<String> skipReason() throws IOException {
    return SwarmRow.super.skipReason().or(TorrentRival::missing);
  }
}
