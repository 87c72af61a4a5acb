// SPDX-License-Identifier: Apache-2.0
/**
 * Moves this node to the release of Rhizome that policy asks for, and back if that does not work.
 * Runs {@link io.rhizome.scheduler.upgrade}; releases are described in {@link
 * io.rhizome.store.release}.
 *
 * <p>Start reading at {@link io.rhizome.node.daemon.upgrade.UpgradeFeature}, and then {@code
 * UpgradeDriver}. It gets releases through {@code models}.
 *
 * <p>The old release: {@code UpgradeDriver} -> {@code ReleaseSwitch} -> {@code Releases}, {@code
 * ReleaseDirectory} and {@code Turns}. The command line's {@code Loader} then starts {@code
 * bin/loader.sh}. The new release: {@code UpgradeDriver} -> {@code Trial}, and then {@code
 * Probation} and {@code RequestFailures}.
 *
 * <p>Each node tells its stage and the progress that it knows in one label, {@code UpgradeLabel}.
 * The label, the files of {@code ReleaseDirectory} and the exit statuses of {@code Program} are
 * read by earlier and later releases, so they may only be extended.
 */
@NullMarked
package io.rhizome.node.daemon.upgrade;

import org.jspecify.annotations.NullMarked;
