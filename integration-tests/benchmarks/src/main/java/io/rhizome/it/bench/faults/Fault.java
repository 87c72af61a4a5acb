// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import java.io.IOException;

/** A temporary fault of one holder. */
enum Fault {
  /** The holder is killed and restarted. */
  KILL(MeshEnvironment.PLAIN, "kill -9; then a restart") {
    @Override
    void begin(FaultMesh mesh, int holder, int round) {
      mesh.node(holder).kill();
    }

    @Override
    void end(FaultMesh mesh, int holder) throws IOException, InterruptedException {
      mesh.restart(holder);
    }
  },
  /** The holder is suspended while its connections stay open. */
  HANG(MeshEnvironment.PLAIN, "SIGSTOP; then SIGCONT") {
    @Override
    void begin(FaultMesh mesh, int holder, int round) throws IOException, InterruptedException {
      mesh.node(holder).suspend();
    }

    @Override
    void end(FaultMesh mesh, int holder) throws IOException, InterruptedException {
      mesh.node(holder).resume();
    }
  },
  /** The holder accepts requests and never responds. */
  SILENT(
      MeshEnvironment.LINKS,
      "its mesh port accepts and acknowledges but sends no data; gossip datagrams still pass") {
    @Override
    void begin(FaultMesh mesh, int holder, int round) throws IOException, InterruptedException {
      mesh.network().silence(mesh.host(holder), mesh.meshPort(holder));
    }

    @Override
    void end(FaultMesh mesh, int holder) throws IOException, InterruptedException {
      mesh.network().heal();
    }
  },
  /** Model executions take longer. */
  SLOW(
      MeshEnvironment.PLAIN,
      "its executions take " + SlowRuns.FACTOR + " times as long; nothing else is slowed") {
    @Override
    void begin(FaultMesh mesh, int holder, int round) throws IOException {
      mesh.slowRuns().orElseThrow().begin(mesh.node(holder));
    }

    @Override
    void end(FaultMesh mesh, int holder) throws IOException {
      mesh.slowRuns().orElseThrow().end(mesh.node(holder));
    }
  },
  /** The link from the entry works one way only. */
  ONE_WAY(
      MeshEnvironment.LINKS,
      "packets between it and the entry are dropped in one direction, alternating by round") {
    @Override
    void begin(FaultMesh mesh, int holder, int round) throws IOException, InterruptedException {
      boolean towardsHolder = round % 2 == 0;
      mesh.network()
          .cutOneWay(
              mesh.host(towardsHolder ? FaultMesh.ENTRY : holder),
              mesh.host(towardsHolder ? holder : FaultMesh.ENTRY));
    }

    @Override
    void end(FaultMesh mesh, int holder) throws IOException, InterruptedException {
      mesh.network().heal();
    }
  },
  /** The link from the entry node is cut. The other holder can act as a relay. */
  RELAY(
      MeshEnvironment.LINKS,
      "all packets between it and the entry are dropped; the other holder reaches both") {
    @Override
    void begin(FaultMesh mesh, int holder, int round) throws IOException, InterruptedException {
      mesh.network().cut(mesh.host(FaultMesh.ENTRY), mesh.host(holder));
    }

    @Override
    void end(FaultMesh mesh, int holder) throws IOException, InterruptedException {
      mesh.network().heal();
    }
  };

  private final MeshEnvironment environment;
  private final String description;

  Fault(MeshEnvironment environment, String description) {
    this.environment = environment;
    this.description = description;
  }

  /** Returns the environment that this fault requires. */
  MeshEnvironment environment() {
    return environment;
  }

  /** Returns a short description for the method text. */
  String description() {
    return description;
  }

  /** Injects the fault, which is in effect on return. The variant may depend on the round. */
  abstract void begin(FaultMesh mesh, int holder, int round)
      throws IOException, InterruptedException;

  /** Removes the fault before returning. */
  abstract void end(FaultMesh mesh, int holder) throws IOException, InterruptedException;
}
