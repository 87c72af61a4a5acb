// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.policy.revocations;

import org.jspecify.annotations.NullMarked;
