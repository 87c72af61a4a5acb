// SPDX-License-Identifier: Apache-2.0
/**
 * The stand-ins for the servers that nodes talk to: engines, an MQTT broker and webhooks. Each is a
 * process on a virtual host of its own. Start at {@link io.rhizome.storm.edges.StandIn}.
 */
@NullMarked
package io.rhizome.storm.edges;

import org.jspecify.annotations.NullMarked;
