// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

/**
 * The current state of a resource. Immutable.
 *
 * @param version the policy version of its last change, at least 1
 * @param body the content as JSON
 * @param author the {@link Proof#author} of the last change
 * @param stampMillis the leader's wall clock at that change, in Unix milliseconds; never used to
 *     decide a proposal
 */
public record Resource(
    ResourceKey key, long version, String body, String author, long stampMillis) {}
