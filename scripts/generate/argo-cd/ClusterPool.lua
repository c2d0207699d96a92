local function whySuspended(status, conditions)
  -- A pause counts even if no edit waits, because the next edit would not be rolled out.
  if status.pause ~= nil then
    -- Reconciling names the revision that waits, or the failure of a pool that cannot refill.
    local detail = conditions.Reconciling and conditions.Reconciling.message
    return "paused: " .. (detail or "edits wait for `kobe pool resume " .. obj.metadata.name .. "`")
  end
  -- Upgrading has this reason only while maxRecycling 0 holds back an upgrade.
  local upgrading = conditions.Upgrading
  if upgrading ~= nil and upgrading.reason == "UpgradePaused" then
    return "paused: " .. (upgrading.message or "maxRecycling is 0")
  end
  return nil
end
