// SPDX-License-Identifier: Apache-2.0
/**
 * The directory of a fleet. Gossip tells a leaf nothing of other leaves, so it asks a node that is
 * no leaf when it needs one. Depends on no other feature. Start reading at {@link
 * io.rhizome.node.policy.directory.DirectoryFeature}.
 *
 * <p>A request for a far model: {@code IngressRequest} -> {@code FarMembers} -> {@code
 * DirectoryClient} -> a peer's {@code DirectoryService} -> {@code DirectoryQueries}.
 *
 * <p>In a protected mesh a leaf also lacks the enrollments of other leaves. They come with the
 * directory's answers, from {@code CallerLookups} and {@code EnrollmentPages}, or from {@code
 * Introductions} while no directory is in reach.
 */
@NullMarked
package io.rhizome.node.policy.directory;

import org.jspecify.annotations.NullMarked;
