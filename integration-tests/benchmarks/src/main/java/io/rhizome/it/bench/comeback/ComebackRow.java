// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.comeback;

import io.rhizome.it.Checkout;
import io.rhizome.it.NativeLibrary;
import io.rhizome.it.SmallDisk;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.sources.Tinyproxy;
import io.rhizome.it.wan.WanBed;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * One row: a change while nodes are off.
 *
 * @param text the row's method
 */
record ComebackRow(String name, String text, Script script) implements MeshRow<FiveNodes> {

  /**
   * Stops nodes, changes something, and lets them come back. Undoes what later rows cannot live
   * with.
   */
  @FunctionalInterface
  interface Script {
    void run(FiveNodes mesh, Comeback comeback) throws IOException, InterruptedException;
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(text);
  }

  @Override
  public Optional<String> skipReason() throws IOException, InterruptedException {
    if (!NativeLibrary.isCompilerAvailable()) {
      return Optional.of("there is no C compiler `cc`");
    }
    if (name.equals("proxy") && !Tinyproxy.isInstalled()) {
      return Optional.of("tinyproxy is not installed");
    }
    return WanBed.missing().or(SmallDisk::missingForExt4);
  }

  @Override
  public Object kind() {
    return FiveNodes.class;
  }

  @Override
  public FiveNodes createMesh(Checkout checkout) throws IOException, InterruptedException {
    return FiveNodes.start(checkout);
  }

  @Override
  public Readings run(FiveNodes mesh, Scale scale) throws IOException, InterruptedException {
    Comeback comeback = new Comeback(name, mesh, this::note);
    script.run(mesh, comeback);
    return comeback.readings();
  }
}
