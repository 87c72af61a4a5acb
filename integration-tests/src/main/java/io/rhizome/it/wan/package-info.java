// SPDX-License-Identifier: Apache-2.0
/**
 * A wide-area test bed on one Linux machine: sites in network namespaces, whose uplinks have delay,
 * bandwidth, a queue, loss, NAT and outages.
 *
 * <pre>
 *   a1  a2        b1  b2      hosts, on an unshaped LAN
 *  gateway a     gateway b    masquerades if the site is behind a NAT
 *      |             |        uplinks, shaped in each direction
 *      +--- core ----+        has no route to anywhere else
 * </pre>
 *
 * <p>A packet between two sites crosses two uplinks: with 10 and 40 ms, the round trip is 100 ms.
 *
 * <pre>{@code
 * WanBed.missing().ifPresent(Assumptions::abort);
 * try (WanBed bed = WanBed.open()) {
 *   WanSite a = bed.addSite("a", WanLink.ofMillis(10));
 *   WanSite b = bed.addNatSite("b", WanLink.ofMillis(40).withKbit(256));
 *   try (WanMesh mesh = WanMesh.create(Checkout.find(), List.of(a.addHost()))) {
 *     mesh.startAll();
 *     WanNode joined = mesh.join(b.addHost());
 *     mesh.awaitMembers();
 *     joined.operate("model", "load", "digits");           // the command line, on that host
 *     mesh.node(1).post("/v2/models/digits/infer", body);  // REST, as a client on that host
 *     mesh.node(1).client().infer(request, deadline);      // gRPC, likewise
 *     b.cut();                                             // also restore, setLink, bytesIn
 *     joined.process().kill();                             // and joined.start()
 *   }
 * }
 * }</pre>
 *
 * <p>{@link io.rhizome.it.wan.WanHost} runs any program, opens sockets, changes its address, and
 * forwards a loopback port of this JVM to one of its own. Every host has its own ports, so nodes
 * use the default ones. {@link io.rhizome.it.wan.NodeUplinks} puts the nodes of a {@link
 * io.rhizome.it.LocalMesh} on a bed, for tests that need faulty links but no sites.
 *
 * <p>The namespaces have no names and exist only while this JVM holds them. Beds therefore run side
 * by side, and add no device or route to the machine. The uplinks are relayed by a thread of this
 * JVM, because not every kernel has {@code netem}.
 *
 * <p>Depends on the harness in {@code io.rhizome.it}. Start reading at {@link
 * io.rhizome.it.wan.WanBed}.
 */
@NullMarked
package io.rhizome.it.wan;

import org.jspecify.annotations.NullMarked;
