// SPDX-License-Identifier: Apache-2.0
/**
 * The sockets of virtual hosts, behind the JDK's {@link java.nio.channels.spi.SelectorProvider}.
 * Netty, TLS, gRPC and HTTP run on them unchanged. The simulator's {@link
 * io.rhizome.simulator.SimNetwork} decides the delay or loss of each packet. Start at {@link
 * io.rhizome.storm.net.Network}.
 */
@NullMarked
package io.rhizome.storm.net;

import org.jspecify.annotations.NullMarked;
