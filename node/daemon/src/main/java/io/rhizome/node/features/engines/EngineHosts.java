// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import java.util.function.Supplier;

/** Tells where the addresses of engines lead. Thread-safe. */
final class EngineHosts {
private final Supplier<String> machine;


EngineHosts(Supplier<String> machine) {
this.machine = machine;
}


/** Returns whether an address names this machine by its spelling alone. */
boolean isOnThisMachine(EngineAddress address) {
 return address.isOfThisMachine() || address.host().equalsIgnoreCase(machine.get());
}

/** Returns the URL by which all nodes know an engine. */
String urlInMesh(EngineAddress address) { return address.seenFrom(machine.get()); }
}
