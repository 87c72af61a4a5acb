// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;

/**
 * Rendezvous hashing: gives each key an order of the nodes that all nodes compute alike (D. Thaler,
 * C. Ravishankar, "Using Name-Based Mappings to Increase Hit Rates", IEEE/ACM ToN 6(1), 1998).
 * Adding or removing a node keeps the relative order of the others. Stateless.
 */
public final class Rendezvous {
  private Rendezvous() {}

  /** Hashes a string to a key with FNV-1a. */
  public static long key(String text) {
    long hash = 0xcbf29ce484222325L;
    for (int i = 0; i < text.length(); i++) {
      hash = (hash ^ text.charAt(i)) * 0x100000001b3L;
    }
    return hash;
  }

  /** Hashes a string and a number to a key. */
  public static long key(String text, long number) {
    return key(text) ^ mix(number);
  }

  /** Returns a node's rank for a key. The lowest rank comes first. */
  public static long rank(NodeId node, long key) {
    return mix(key ^ mix(node.prefix()));
  }

  /** The finalizer of SplitMix64. */
  private static long mix(long value) {
    long z = value;
    z = (z ^ (z >>> 30)) * 0xbf58476d1ce4e5b9L;
    z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
    return z ^ (z >>> 31);
  }
}
