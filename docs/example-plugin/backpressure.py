# SPDX-License-Identifier: Apache-2.0
"""Backpressure, as the built-in router does it: rhizome sim run diamond --next-hop backpressure.py"""

from collections import defaultdict

from rhizome_sim import Neighbour, Packet, Site

UNREACHABLE = 64


class NextHopRouter:
    """Keeps all packets at the site. A free link takes one for the destination with the highest pressure."""

    def __init__(self, bias: float = 1) -> None:
        self.bias = bias  # one link of detour counts as this many packets; 0 is plain backpressure
        self.heard: dict[str, dict[str, float]] = defaultdict(dict)

    def next_packet(self, neighbour: Neighbour, packets: list[Packet], site: Site) -> Packet | None:
        best = max(packets, key=lambda packet: self.pressure(neighbour, packet.destination, site))
        return best if self.pressure(neighbour, best.destination, site) > 0 else None

    def pressure(self, neighbour: Neighbour, destination: str, site: Site) -> float:
        links = {each.name: self.heard[each.name].get(f"links {destination}", UNREACHABLE) for each in site.neighbours}
        if links[neighbour.name] >= UNREACHABLE:
            return 0
        there = self.heard[neighbour.name].get(f"queue {destination}", 0)
        return site.queued[destination] - there - self.bias * (links[neighbour.name] - min(links.values()))

    def acknowledge(self, packet: Packet, site: Site) -> float:
        return site.queued.get(packet.destination, 0)

    def on_acknowledged(self, packet: Packet, neighbour: str, elapsed_ms: float, value: float) -> None:
        self.heard[neighbour][f"queue {packet.destination}"] = value

    def advertise(self, site: Site) -> dict[str, float]:
        self.heard = defaultdict(dict, {each.name: self.heard[each.name] for each in site.neighbours})
        advert: dict[str, float] = {f"links {site.name}": 0}
        for other in self.heard.values():
            for key, links in other.items():
                if key.startswith("links ") and links + 1 < advert.get(key, UNREACHABLE):
                    advert[key] = links + 1
        return advert | {f"queue {destination}": count for destination, count in site.queued.items()}

    def on_advert(self, neighbour: str, advert: dict[str, float]) -> None:
        self.heard[neighbour] = advert
