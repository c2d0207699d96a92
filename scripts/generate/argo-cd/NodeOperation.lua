local function whySuspended(status)
  -- The conditions cannot tell this, because an operation that froze itself has its failure as their reason.
  if status.phase == "Frozen" then
    return status.message or "frozen"
  end
  return nil
end
