# shellcheck shell=bash

# Prints how many optimising compilers this machine can run at once. One can need 2 GB, and the virtual machine of a
# container engine often has many cores and little memory.
optimising_jobs() {
  awk -v cores="$(nproc)" '/^MemTotal/ { jobs = int($2 / 2e6); print (jobs < 1 ? 1 : jobs < cores ? jobs : cores) }' /proc/meminfo
}
