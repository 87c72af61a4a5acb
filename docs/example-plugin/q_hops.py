# SPDX-License-Identifier: Apache-2.0
"""Q-routing of next hops, as the built-in q_routing does it: rhizome sim run irregular-grid --next-hop q_hops.py"""

from collections import defaultdict

from rhizome_sim import Packet, Site


class NextHopRouter:
    """Learns the time to each destination through each neighbour."""

    def __init__(self, rate: float = 0.5) -> None:
        self.rate = rate
        self.estimates_ms: dict[tuple[str, str], float] = defaultdict(float)

    def route(self, packet: Packet, site: Site) -> str:
        return min(site.neighbours, key=lambda each: self.estimates_ms[packet.destination, each.name]).name

    def acknowledge(self, packet: Packet, site: Site) -> float:
        if site.name == packet.destination or not site.neighbours:
            return 0
        return self.estimates_ms[packet.destination, self.route(packet, site)]

    def on_acknowledged(self, packet: Packet, neighbour: str, elapsed_ms: float, value: float) -> None:
        choice = packet.destination, neighbour
        self.estimates_ms[choice] += self.rate * (elapsed_ms + value - self.estimates_ms[choice])
