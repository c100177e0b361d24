# CTest reads this file after it has listed the GoogleTest cases. tools/test gives CTest up to three slots per core, and a test
# takes one unless it is named here. A starved system spends its time on polls and expired leases, so weights save time too.

# weigh(SLOTS COST PATTERN...): the tests whose names begin with a pattern take SLOTS. A higher COST starts earlier.
function(weigh slots cost)
  list(JOIN ARGN "|" pattern)
  set(tests ${system_test_TESTS} ${browser_test_TESTS} ${chaos_test_TESTS} ${simulation_test_TESTS} ${ports_test_TESTS})
  list(FILTER tests INCLUDE REGEX "^(${pattern})")
  if(tests)
    set_tests_properties(${tests} PROPERTIES PROCESSORS ${slots} COST ${cost})
  endif()
endfunction()

# shuffle(TEST...): starts these in a fixed, mixed order. Tests that wait for servers then run beside tests that compute.
function(shuffle)
  foreach(test IN LISTS ARGN)
    string(MD5 hash "${test}")
    string(REGEX REPLACE "[a-f]" "" digits ${hash})
    set_tests_properties("${test}" PROPERTIES COST 1.${digits})
  endforeach()
endfunction()
shuffle(${ports_test_TESTS} ${simulation_test_TESTS})

# Compilers.
weigh(3 200 ReleasedBookshop.ProgramBuilds "Installed.(Begins|IsEnough)" ToTest OldSystem)
# Clusters and fault campaigns.
weigh(3 190 Chaos ".*OnACluster" ComposeServers FeatureMix.IsRight)
# Browsers.
weigh(3 180 Console CardIncident Honest SagaDebugger OnCall Report ReverseProxy)
# Systems under load.
weigh(2 170 "Released.*ProgramReruns")
weigh(2 170 ".*KillNine" Kills Twins GracefulStop RealEffects RealDesigns FaultPoints Incident OperatorIncidents DeploymentGuide CardDeployment)
# This one also starts an API server.
weigh(3 170 DeploymentGuide.Kubernetes)
# These take long, and would otherwise run alone at the end.
weigh(1 160 ClockSetBack Explorer)
# These mostly wait, as the examples do, so they start once the first fifth of the shuffled tests has.
weigh(1 1.8 Each/HiresOnFailingPorts BillingOnFailingPorts)

# These tests of the quick programs get the label `full`, and run only with tools/test --all.
set(full
  # Slow tests of the shop.
  Explorer.TakesEveryWay Explorer.FindsEachBrokenPromise CallExplorer.FindsThePlainRecipe
  Each/BrokenPromise Fuzz.TheSameSeed Fuzz.WhatTheFramework Fuzz.TheSmallestCase Fuzz.AVariation ShopChoreography
  # Slow tests of frozen features.
  ConductedShopInDisorder ConductedShopThatDies RandomOrchestrations RandomVerdicts.AgreeOnOrchestrations LogTailing RelaySwitch
  # It explores dozens of contracts.
  FollowedHints
  # These explore hundreds of runs.
  PendingCharge.ANoticeWaitsForAWithdrawal Card.IsChargedOnceAndRefundedUnderEveryPair
  CallExplorer.FindsNoFaultAgainstAStrictProvider RandomChanges.OldAndNewInstances
  # These show what the explorers find in a user's steps, and each needs several explorations.
  Explorer.ComparesTheProvider Explorer.AlsoRunsSteps CallExplorer.FindsKeysThat FakedProvider.TheExplorerFinds
  CreditBesideAPendingPayment.IsRightOnly PendingExplorer.ReportsMistakes VendorForms.AWrongDescription
  # These build inputs as large as the limits.
  Fingerprint.ReachesTheEndOfALongChain Scale.AChainOfAHundredThousand InputLimits.ChainOf InputLimits.CoverageRecord
  # It configures and builds a project.
  ContractBuild.ImportsFromSeveralFolders
  # The first waits for a periodic count, and the second needs a validator that only --all installs.
  Notices.FullStorage Notices.TheirStepsGetNoOpenRoute)
list(JOIN full "|" full)
set(full "^(${full})")
set(tests ${simulation_test_TESTS} ${ports_test_TESTS})
list(FILTER tests INCLUDE REGEX "${full}")
if(tests)
  set_tests_properties(${tests} PROPERTIES LABELS full)
endif()
