// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

/**
 * The statistics of one virtual second. A pair is an ordered pair of running nodes: observer and
 * subject.
 *
 * @param second the number of the second, from 1
 * @param running the running nodes at its end
 * @param alive the pairs with status alive
 * @param suspect the pairs with status suspect
 * @param dead the pairs with status dead
 * @param joined the events in which a node added or re-added a member
 * @param suspected the events in which a node started to suspect a member
 * @param died the events in which a node declared a member dead
 * @param falseDeaths the deaths whose subject was running
 * @param packets the packets sent by all nodes
 * @param sentBytes the bytes sent by all nodes, including headers
 */
public record TimelineSample(
    long second,
    int running,
    int alive,
    int suspect,
    int dead,
    int joined,
    int suspected,
    int died,
    int falseDeaths,
    long packets,
    long sentBytes) {}
